#include "tools/agent/job_runner.hpp"

#include "tools/agent/embedded_files.hpp"
#include "tools/agent/job_log.hpp"

#include <algorithm>

namespace holdfast::agent {
namespace {

namespace fs = std::filesystem;

constexpr const char* task_directory_prefix = "holdfast-task-";

std::string path_of(const json::value& job) {
  return "jobs/" + json::string_at(job, "Uuid");
}

std::string_view meta_of(const json::value& object, std::string_view key) {
  const auto* meta = json::object_at(object, "Meta");
  return meta != nullptr ? json::text_at(*meta, key) : "";
}

/// Only one agent can change the state to `running`, which is why a task runs once. The mark tells whose change it was
/// even if the server has forgotten the idempotency key.
bool claim(api_client& client, const json::value& job) {
  const auto mark = random_id();
  const auto reply =
      client.patch(path_of(job), {{"test", "/State", json::quoted(json::text_at(job, "State"))},
                                  {"replace", "/State", R"("running")"},
                                  {"add", "/Meta/holdfast~1attempt", json::quoted(mark)}});
  if (reply.ok())
    return true;
  const auto stored = client.send({"GET", path_of(job)});
  if (stored.ok())
    if (const auto now = document_of(stored); meta_of(now, "holdfast/attempt") == mark)
      return json::text_at(now, "State") == "running";
  report("the task " + json::string_at(job, "Task") + " is not run: " + error_of(reply));
  return false;
}

void store_result(api_client& client, const json::value& job, const outcome& result) {
  const auto reply =
      client.patch(path_of(job), {{"test", "/State", R"("running")"},
                                  {"replace", "/State", json::quoted(result.state())},
                                  {"replace", "/ExitState", json::quoted(result.exit_state())}});
  report("task " + json::string_at(job, "Task") + ": " + std::string(result.state()) + ", job " +
         json::string_at(job, "Uuid") +
         (reply.ok() ? "" : "; this is not stored, because the job was changed or is gone"));
}

class task_run {
public:
  task_run(api_client& client, const json::value& job, job_log& log, const fs::path& runner_directory)
      : client_(client), job_(job), log_(log),
        directory_(runner_directory / (task_directory_prefix + random_id())) {}
  ~task_run() {
    std::error_code ignored;
    fs::remove_all(directory_, ignored);
  }
  task_run(const task_run&) = delete;
  task_run& operator=(const task_run&) = delete;

  outcome perform() {
    fs::create_directories(directory_);
    fs::permissions(directory_, fs::perms::owner_all); // scripts contain secrets
    write_text(directory_ / "helper", helper_script(), 0600);
    const auto task = client_.get("tasks/" + url_encoded(json::text_at(job_, "Task")));
    const auto flags = meta_of(task, "feature-flags");
    original_codes_ =
        flags.find("original-exit-codes") != flags.npos && flags.find("sane-exit-codes") == flags.npos;
    const auto actions = client_.get(path_of(job_) + "/actions?os=linux");
    for (rapidjson::SizeType at = 0; actions.IsArray() && at < actions.Size(); ++at)
      if (const auto result = perform(actions[at]); result != outcome{})
        return outcome_of_task(result, at + 1 == actions.Size());
    return {};
  }

private:
  outcome perform(const json::value& action) {
    const auto name = json::string_at(action, "Name");
    if (const auto path = json::string_at(action, "Path"); !path.empty()) {
      log_.note("Writing " + name + " to " + path);
      write_text(directory_ / path, json::text_at(action, "Content"), 0644);
      return {};
    }
    auto file = json::string_at(job_, "Task") + '-' + name;
    file.erase(0, file.size() - std::min<std::size_t>(file.size(), 200));
    std::ranges::replace(file, '/', '_');
    write_text(directory_ / file, json::text_at(action, "Content"), 0700);
    std::vector command{"./" + file};
    if (const auto interpreter = meta_of(action, "Interpreter"); !interpreter.empty())
      command.emplace(command.begin(), interpreter);
    log_.note("Running " + name);
    const int status = log_.run(std::move(command), directory_, environment());
    log_.note(name + (status < 0 ? " was killed by signal " : " exited with status ") +
              std::to_string(std::abs(status)));
    const bool is_meant = fs::exists(directory_ / ".sane-exit-codes");
    const auto result = status < 0 ? outcome{true} : outcome_of_exit(status, original_codes_ && !is_meant);
    if (result.request == "poweroff" && !is_meant)
      log_.note(
          "This status asks for a power-off. If a command such as mount has failed with it, end the script "
          "with status 1 instead");
    return result;
  }

  [[nodiscard]] variables environment() const {
    const auto inherited = [](const char* name, const std::string& fallback) {
      const char* value = std::getenv(name);
      return value != nullptr && *value != 0 ? value : fallback;
    };
    const auto& server = client_.options();
    const auto job_token = json::string_at(job_, "Token");
    const auto temporary = inherited("TMPDIR", "/tmp");
    return {{"RS_UUID", json::string_at(job_, "Machine")},
            {"RS_ENDPOINT", client_.endpoint()},
            {"RS_TOKEN", job_token.empty() ? server.token : job_token},
            {"RS_CA", fs::absolute(server.trust.ca_file)},
            {"RS_RUNNER_DIR", directory_.parent_path()},
            {"RS_TASK_DIR", directory_},
            {"HOME", inherited("HOME", directory_.parent_path())},
            {"TMPDIR", temporary},
            {"TMP", temporary}};
  }

  api_client& client_;
  const json::value& job_;
  job_log& log_;
  fs::path directory_;
  bool original_codes_ = false;
};

void fail_interrupted(api_client& client, const json::value& job, job_log& log) {
  log.note("The agent or its machine stopped during this task, which may have run in part or completely. To "
           "repeat it, run: "
           "holdfast machines update " +
           json::string_at(job, "Machine") + R"( '{"Runnable": true}')");
  log.flush();
  store_result(client, job, {true});
}

} // namespace

std::optional<outcome> run_job(api_client& client, const json::value& job, const fs::path& runner_directory,
                               const std::function<void(const outcome&)>& before_report) {
  if (!claim(client, job))
    return std::nullopt;
  job_log log(client, json::string_at(job, "Uuid"));
  const auto task = json::string_at(job, "Task");
  outcome result{true};
  try {
    log.note("Starting task " + task);
    result = task_run(client, job, log, runner_directory).perform();
  } catch (const cluster_lost&) {
    throw;
  } catch (const stopped&) {
    client.give_up_after(std::chrono::seconds(5)); // otherwise the next start reports it
    fail_interrupted(client, job, log);
    throw;
  } catch (const std::runtime_error& error) {
    log.note(error.what());
  }
  log.note("Task " + task + ' ' + std::string(result.state()));
  log.flush();
  before_report(result);
  store_result(client, job, result);
  return result;
}

void remove_task_directories(const fs::path& runner_directory) {
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator(runner_directory, ignored))
    if (entry.path().filename().string().starts_with(task_directory_prefix)) {
      kill_processes_with("RS_TASK_DIR=" + entry.path().string());
      fs::remove_all(entry.path(), ignored);
    }
}

void report_interruption(api_client& client, const json::value& job) {
  job_log log(client, json::string_at(job, "Uuid"));
  log.note(""); // the output may end within a line
  fail_interrupted(client, job, log);
}

} // namespace holdfast::agent
