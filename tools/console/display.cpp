#include "tools/console/display.hpp"

#include "tools/client/documents/document.hpp"
#include "tools/console/keys.hpp"

#include <clocale>
#include <cstdio>
#include <langinfo.h>
#include <sys/ioctl.h>
#include <unistd.h>

// Without it move, erase and clear would be macros.
#define NCURSES_NOMACROS
#include <curses.h>

namespace holdfast::cli::console {

namespace {

constexpr int escape_wait_ms = 25; // for the rest of a key's sequence

attr_t attributes_of(tone look, bool colours) {
  const auto colour = [colours](int pair) {
    return colours ? static_cast<attr_t>(COLOR_PAIR(pair)) : A_NORMAL;
  };
  switch (look) {
  case tone::faint:
    return A_DIM;
  case tone::strong:
    return A_BOLD;
  case tone::good:
    return colour(COLOR_GREEN);
  case tone::warning:
    return colour(COLOR_YELLOW) | A_BOLD;
  case tone::bad:
    return colour(COLOR_RED) | A_BOLD;
  case tone::chosen:
    return A_REVERSE;
  case tone::plain:
    break;
  }
  return A_NORMAL;
}

} // namespace

bool locale_has_utf8() {
  return std::setlocale(LC_CTYPE, "") != nullptr && std::string_view{::nl_langinfo(CODESET)} == "UTF-8";
}

std::optional<std::pair<int, int>> terminal_size() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0)
    return std::nullopt;
  return size.ws_col == 0 ? std::pair{80, 24} : std::pair<int, int>{size.ws_col, size.ws_row};
}

display::display(bool colours) : colours_{colours}, ascii_{!locale_has_utf8()} {
  terminal_ = ::newterm(nullptr, stdout, stdin);
  if (terminal_ == nullptr)
    throw failure{"unknown terminal type: set TERM, for example to xterm, or use --once"};
  ::cbreak();
  ::noecho();
  ::keypad(stdscr, true);
  ::nodelay(stdscr, true);
  ::set_escdelay(escape_wait_ms);
  ::curs_set(0);
  colours_ = colours_ && ::has_colors() && ::start_color() == OK && ::use_default_colors() == OK;
  for (const short colour : std::initializer_list<short>{COLOR_GREEN, COLOR_YELLOW, COLOR_RED}) {
    if (colours_)
      ::init_pair(colour, colour, -1);
  }
}

display::~display() {
  ::endwin();
  ::delscreen(terminal_);
}

int display::width() const {
  return ::getmaxx(stdscr);
}

int display::height() const {
  return ::getmaxy(stdscr);
}

void display::show(const screen& lines) {
  ::werase(stdscr);
  int y = 0;
  for (const auto& one : lines) {
    ::wmove(stdscr, y++, 0);
    for (const auto& part : one.spans()) {
      ::wattrset(stdscr, static_cast<int>(one.chosen ? A_REVERSE : attributes_of(part.look, colours_)));
      ::waddstr(stdscr, (ascii_ ? in_ascii(part.text) : part.text).c_str());
    }
  }
  ::wrefresh(stdscr);
}

std::optional<int> display::key() {
  static const std::map<int, int> special{
      {KEY_UP, key_up},           {KEY_DOWN, key_down},       {KEY_LEFT, key_left},   {KEY_RIGHT, key_right},
      {KEY_PPAGE, key_page_up},   {KEY_NPAGE, key_page_down}, {KEY_HOME, key_home},   {KEY_END, key_end},
      {KEY_BACKSPACE, key_erase}, {'\b', key_erase},          {KEY_ENTER, key_enter}, {KEY_BTAB, key_left}};
  const int pressed = ::wgetch(stdscr);
  if (pressed == ERR)
    return std::nullopt;
  if (pressed == '\f') // Ctrl-L draws everything anew
    ::clearok(curscr, true);
  const auto found = special.find(pressed);
  return found != special.end()                 ? found->second
         : pressed >= key_up || pressed == '\f' ? key_resized
                                                : pressed;
}

} // namespace holdfast::cli::console
