// What the clients of a server's websockets have not taken yet. A text counts once, however many clients wait
// for it. When all together are too much, the client that has taken nothing for the longest time loses its
// connection. Pure; one thread.
#pragma once

#include "util/limit_values.hpp"

#include <cstddef>
#include <deque>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>

namespace holdfast::net {

inline const std::size_t most_unread = msg::limit_of::unread_events; ///< bytes

class unread_texts {
public:
  using text_ptr = std::shared_ptr<const std::string>;

  /// What one websocket has to send, first come, first sent.
  class line {
  public:
    explicit line(std::shared_ptr<unread_texts> among) : among_(std::move(among)) {}
    virtual ~line() { clear(); }
    line(const line&) = delete;
    line& operator=(const line&) = delete;
    /// Others need the memory: the line was emptied, and the websocket must end.
    virtual void give_up() = 0;

    /// May call give_up() of any line, this one included.
    void push(text_ptr text);
    /// The client has taken the first text.
    void pop();
    void clear();
    [[nodiscard]] bool empty() const { return texts_.empty(); }
    [[nodiscard]] const text_ptr& front() const { return texts_.front(); }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

  private:
    std::shared_ptr<unread_texts> among_;
    std::deque<text_ptr> texts_;
    std::size_t bytes_ = 0;
    std::list<line*>::iterator at_; ///< unless empty
  };

  explicit unread_texts(std::size_t most = most_unread) : most_(most) {}
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
  void hold(const std::string& text);
  void let_go(const std::string& text);
  void make_room();

  std::size_t most_;
  std::size_t bytes_ = 0;
  std::unordered_map<const std::string*, std::size_t> holders_; ///< how many lines have this text
  std::list<line*> waiting_;                                    ///< longest without taking anything first
};

} // namespace holdfast::net
