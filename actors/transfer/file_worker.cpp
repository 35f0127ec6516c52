#include "actors/transfer/file_worker.hpp"

namespace holdfast::transfer {

file_worker::~file_worker() {
  urgent_.stop();
  bulk_.stop();
  syncing_.stop();
  probe_.stop();
  urgent_.join();
  bulk_.join();
  syncing_.join();
  probe_.join();
}

} // namespace holdfast::transfer
