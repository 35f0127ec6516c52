// Standard input, output and error of a process that was started without some of them, as by `<&- >&- 2>&-`
// in a script.
#pragma once

#include <fcntl.h>
#include <unistd.h>

namespace holdfast::daemon {

/// Opens /dev/null on whatever of the three is closed. Call it before anything else is opened: the next file
/// or socket would get that number, and what is written to standard output or error would go there.
inline void open_standard_streams() noexcept {
  int got = 0;
  do
    got = ::open("/dev/null", O_RDWR); // the lowest number that is free
  while (got >= 0 && got <= STDERR_FILENO);
  if (got >= 0)
    ::close(got);
}

} // namespace holdfast::daemon
