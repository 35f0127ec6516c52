// What the replaced functions need to know of descriptors.
#pragma once

namespace holdfast::chaos::simulation {

[[nodiscard]] bool is_blocking(int fd);
/// `events` as for poll().
void wait_until_ready(int fd, short events);
/// Gives a file that was just created the virtual time. Takes and returns the result of open().
int after_open(int fd, int flags);

} // namespace holdfast::chaos::simulation
