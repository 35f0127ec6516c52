// The parts of the room, as they refer to one another. Only transfer makes them, once the disk is open.
#pragma once

#include "actors/transfer/blobs/blob_care.hpp"
#include "actors/transfer/links/blob_source.hpp"
#include "actors/transfer/links/puller.hpp"
#include "actors/transfer/links/upload_book.hpp"
#include "actors/transfer/transfer.hpp"
#include "actors/transfer/tree/tree_keeper.hpp"
#include "actors/transfer/unpack/unpacker.hpp"

namespace holdfast::transfer {

struct transfer::parts {
  parts(transfer& room, opened_root from, std::shared_ptr<void> use)
      : user(std::move(use)), disk(std::move(from.disk)),
        blobs(std::move(from.blobs)), tools{.config = room.config_,
                                            .facts = room.facts_,
                                            .table = room.table_,
                                            .worker = *room.config_.worker,
                                            .blobs = *blobs,
                                            .disk = *disk,
                                            .poke =
                                                [weak = room.weak_from_this()] {
                                                  if (const auto alive = weak.lock())
                                                    alive->poke();
                                                },
                                            .life = room.weak_from_this()} {}

  std::shared_ptr<void> user; ///< file_worker::user
  std::unique_ptr<file_disk> disk;
  std::unique_ptr<blob_store> blobs;
  transfer_tools tools;
  blob_care care{tools, [this](const msg::blob_id& id) { links.send(frames::damaged{id}); }};
  tree_keeper tree{tools, [this](std::vector<msg::blob> what) { return links.spread(std::move(what)); }};
  transfer_links links{tools};
  puller pull{tools, links};
  upload_book uploads{tools, links, [this](std::string id) { return pull.leave(std::move(id)); }};
  sources reading{tools, care};
  unpacker unpack{tools, links};
};

} // namespace holdfast::transfer
