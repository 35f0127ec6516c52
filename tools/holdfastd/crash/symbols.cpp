#include "tools/holdfastd/crash/symbols.hpp"

#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstring>
#include <filesystem>

namespace holdfast::daemon {

namespace {

/// Empty unless the whole range lies within `bytes`.
std::span<const char> elf_range(std::span<const char> bytes, std::uint64_t offset, std::uint64_t size) {
  return offset <= bytes.size() && size <= bytes.size() - offset ? bytes.subspan(offset, size)
                                                                 : std::span<const char>();
}

/// All zeros unless it lies within `bytes`.
template <class Record>
Record elf_record(std::span<const char> bytes, std::uint64_t offset) {
  Record record{};
  if (const auto found = elf_range(bytes, offset, sizeof record); !found.empty())
    std::memcpy(&record, found.data(), sizeof record);
  return record;
}

std::string_view find_function(std::span<const char> symbols, std::span<const char> names,
                               std::uintptr_t offset) {
  for (std::size_t at = 0; at < symbols.size(); at += sizeof(Elf64_Sym)) {
    const auto symbol = elf_record<Elf64_Sym>(symbols, at);
    if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && offset >= symbol.st_value &&
        offset - symbol.st_value < symbol.st_size && symbol.st_name < names.size()) {
      const std::string_view rest(names.data() + symbol.st_name, names.size() - symbol.st_name);
      return rest.substr(0, rest.find('\0'));
    }
  }
  return {};
}

std::string find_build_id(std::span<const char> notes) {
  const auto padded = [](std::size_t size) { return (size + 3) / 4 * 4; };
  for (std::size_t at = 0; at < notes.size();) {
    const auto note = elf_record<Elf64_Nhdr>(notes, at);
    const auto content = at + sizeof note + padded(note.n_namesz);
    if (note.n_type == NT_GNU_BUILD_ID) {
      std::string id;
      for (const char byte : elf_range(notes, content, note.n_descsz))
        id += fmt::format("{:02x}", static_cast<unsigned char>(byte));
      return id;
    }
    at = content + padded(note.n_descsz);
  }
  return {};
}

std::span<const char> map_module_file(const char* path) {
  const net::unique_fd file(::open(path, O_RDONLY | O_CLOEXEC));
  struct stat status {};
  if (!file.valid() || ::fstat(file.get(), &status) != 0)
    return {};
  const auto size = static_cast<std::size_t>(status.st_size);
  const void* bytes = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file.get(), 0);
  return bytes == MAP_FAILED ? std::span<const char>() : std::span(static_cast<const char*>(bytes), size);
}

loaded_module describe_module(const dl_phdr_info& info, bool is_program) {
  constexpr auto program = "/proc/self/exe";
  loaded_module out;
  std::error_code unknown;
  out.path = is_program ? std::filesystem::read_symlink(program, unknown).string() : info.dlpi_name;
  if (is_program || out.path.find('/') != std::string::npos) // the vDSO has no file
    out.file = map_module_file(is_program ? program : info.dlpi_name);
  out.bias = info.dlpi_addr;
  out.begin = UINTPTR_MAX;
  for (const auto& segment : std::span(info.dlpi_phdr, info.dlpi_phnum)) {
    const auto address = out.bias + segment.p_vaddr;
    if (segment.p_type == PT_LOAD) {
      out.begin = std::min(out.begin, address);
      out.end = std::max(out.end, address + segment.p_memsz);
    } else if (segment.p_type == PT_NOTE && out.build_id.empty()) {
      // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader reports addresses as integers
      out.build_id = find_build_id({reinterpret_cast<const char*>(address), segment.p_memsz});
    }
  }
  return out;
}

} // namespace

std::string_view loaded_module::function_at(std::uintptr_t offset) const {
  const auto header = elf_record<Elf64_Ehdr>(file, 0);
  const auto section = [&](std::size_t index) {
    return elf_record<Elf64_Shdr>(file, header.e_shoff + index * sizeof(Elf64_Shdr));
  };
  for (std::size_t index = 0; index < header.e_shnum; ++index) {
    const auto table = section(index);
    if (table.sh_type != SHT_SYMTAB && table.sh_type != SHT_DYNSYM)
      continue;
    const auto names = section(table.sh_link);
    const auto name = find_function(elf_range(file, table.sh_offset, table.sh_size),
                                    elf_range(file, names.sh_offset, names.sh_size), offset);
    if (!name.empty())
      return name;
  }
  return {};
}

std::vector<loaded_module> map_loaded_modules() {
  std::vector<loaded_module> modules;
  const auto add = [](dl_phdr_info* info, std::size_t, void* list) {
    auto& into = *static_cast<std::vector<loaded_module>*>(list);
    into.push_back(describe_module(*info, into.empty()));
    return 0;
  };
  ::dl_iterate_phdr(add, &modules);
  return modules;
}

} // namespace holdfast::daemon
