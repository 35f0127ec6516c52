transfer_sources = files('blobs/blob_area.cpp', 'blobs/blob_care.cpp', 'blobs/blob_checks.cpp', 'blobs/blob_files.cpp',
  'blobs/blob_scrub.cpp', 'blobs/body_rules.cpp', 'blobs/part_file.cpp', 'blobs/part_list.cpp', 'blobs/write_behind.cpp',
  'blobs/young_bodies.cpp', 'file_service.cpp', 'file_table.cpp', 'file_worker.cpp', 'root/monitored_disk.cpp',
  'root/mount_record.cpp', 'root/pending_calls.cpp', 'root/readable_copies.cpp', 'root/root_monitor.cpp', 'root/root_opening.cpp',
  'root/root_probe.cpp', 'root/root_rules.cpp', 'links/blob_source.cpp', 'links/files_frame.cpp', 'links/followed_upload.cpp',
  'links/link_pace.cpp', 'links/pull_plan.cpp', 'links/pulled_blob.cpp', 'links/puller.cpp',
  'links/read_through.cpp', 'links/send_window.cpp', 'links/transfer_links.cpp', 'links/upload_book.cpp', 'links/upload_chain.cpp',
  'links/upload_landing.cpp', 'member_events.cpp', 'transfer.cpp', 'transfer_actor.cpp', 'transfer_look.cpp',
  'transfer_names.cpp', 'transfer_part.cpp', 'tree/adoption.cpp', 'tree/aside_folder.cpp', 'tree/edited_files.cpp',
  'tree/plugin_folder.cpp', 'tree/strangers.cpp', 'tree/tree_copies.cpp', 'tree/tree_drawer.cpp', 'tree/tree_keeper.cpp',
  'tree/tree_owners.cpp', 'tree/tree_plan.cpp', 'tree/tree_reader.cpp', 'unpack/archive_intake.cpp', 'unpack/archive_names.cpp',
  'unpack/archive_reader.cpp', 'unpack/archive_rules.cpp', 'unpack/archive_source.cpp', 'unpack/explode_child.cpp',
  'unpack/reader_cage.cpp', 'unpack/unpacker.cpp', 'transfer_inspection.cpp')
transfer_faulty_sources = files('blobs/posix_disk.cpp', 'blobs/sweep_rules.cpp', 'links/upload_rules.cpp')
transfer_needs = [archive_dep, dependency('libseccomp')]
