// Spawns a function-based actor that takes no arguments.
//
// CAF 0.17 dereferences a null shared_ptr for an empty argument list (caf/detail/init_fun_factory.hpp). That aborts under
// _GLIBCXX_ASSERTIONS, which Meson enables on Debian 13, so the function is passed as the one argument of a wrapper.
#pragma once

#include <caf/spawn_options.hpp>

#include <functional>
#include <utility>

namespace holdfast::runtime {

template <class Function>
struct actor_entry;

template <class Result, class... Self>
struct actor_entry<std::function<Result(Self...)>> {
  static Result run(Self... self, const std::function<Result(Self...)>& body) { return body(self...); }
};

/// `parent` is an actor system or an actor.
template <caf::spawn_options Options = caf::no_spawn_options, class Parent, class Body>
auto spawn_function(Parent& parent, Body body) {
  std::function function(std::move(body));
  return parent.template spawn<Options>(&actor_entry<decltype(function)>::run, std::move(function));
}

} // namespace holdfast::runtime
