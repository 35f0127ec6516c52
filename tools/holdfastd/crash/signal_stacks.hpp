// A stack overflow can be handled only on an alternate stack (sigaltstack(2)), and new threads do not inherit one. CAF, Asio and the
// standard library offer no common hook, so the daemon defines pthread_create itself. Sanitizers do the same and provide their own stacks.
#pragma once

namespace holdfast::daemon {

/// Gives an alternate stack to the calling thread and to every thread that is started from now on. Main thread, once.
void use_signal_stacks();

} // namespace holdfast::daemon
