#include "tools/agent/agent_loop.hpp"

#include "tools/agent/host.hpp"
#include "tools/agent/inventory.hpp"
#include "tools/agent/job_runner.hpp"
#include "tools/agent/token_rotation.hpp"
#include "util/comment_lines.hpp"
#include "util/http_status.hpp"
#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <sys/file.h>

namespace holdfast::agent {
namespace {

machine_facts facts_of(const json::value& machine, const std::string& context) {
  const auto boot_env = json::string_at(machine, "BootEnv");
  const auto* meta = json::object_at(machine, "Meta");
  return {.boot_env = boot_env,
          .assignment =
              boot_env + ' ' + (meta != nullptr ? json::string_at(*meta, "holdfast/reinstall") : ""),
          .in_context = json::text_at(machine, "Context") == context,
          .runnable = json::flag_at(machine, "Runnable") && json::flag_at(machine, "Available"),
          .complete = json::flag_at(machine, "WorkflowComplete"),
          .held = is_installation_held(machine)};
}

class agent_loop {
public:
  agent_loop(api_client& client, const agent_options& options)
      : client_(client), options_(options), path_("machines/" + options.machine),
        directory_(std::filesystem::absolute(options.state_directory)) {}

  int run() {
    lock_directory();
    if (!options_.token_file.empty())
      resume_token_rotation(client_, options_);
    read_machine(false);
    // Before anything else, because a clone would take the original's running job for an interrupted one.
    if (options_.reports_inventory && options_.context.empty())
      report_inventory(client_, options_.machine);
    check_boot_env(client_, options_.boot_env);
    load_state();
    if (const auto job = current_job(); json::text_at(job, "State") == "running")
      report_interruption(client_, job);
    if (!state_.power.empty())
      return power(state_.power);
    report("running the jobs of " + json::string_at(machine_, "Name") + " in the bootenv " + state_.boot_env);
    for (read_machine(false); !exit_status_;) {
      renew_token();
      const bool progressed = take_step();
      if (!exit_status_)
        read_machine(!progressed);
    }
    return *exit_status_;
  }

private:
  void lock_directory() {
    std::filesystem::create_directories(directory_);
    lock_ = net::unique_fd(::open((directory_ / "agent.lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!lock_.valid())
      throw std::system_error(errno, std::generic_category(),
                              "cannot write to --state-dir " + directory_.string());
    if (::flock(lock_.get(), LOCK_EX | LOCK_NB) != 0)
      throw std::runtime_error("another agent is using " + directory_.string() +
                               ": stop it, or choose another --state-dir");
    remove_task_directories(directory_ / "runner");
  }

  void load_state() {
    state_.boot_id = read_line("/proc/sys/kernel/random/boot_id") + ' ' + options_.machine;
    if (const auto saved = json::parse(read_text(directory_ / "agent.json"))) {
      state_.rebooted_for = json::text_at(*saved, "RebootedFor");
      if (json::text_at(*saved, "BootID") == state_.boot_id) {
        state_.boot_env = json::text_at(*saved, "BootEnv");
        state_.announced = json::flag_at(*saved, "Announced");
        state_.power = json::text_at(*saved, "Power");
      }
    }
    if (!options_.boot_env.empty())
      state_.boot_env = options_.boot_env;
    else if (state_.boot_env.empty())
      state_.boot_env = json::text_at(machine_, "BootEnv");
    save_state();
  }

  /// A full disk must not stop the agent, because a task or a reinstall may be the repair. False: it was not saved.
  bool save_state() {
    try {
      replace_text(directory_ / "agent.json",
                   R"({"BootID":)" + json::quoted(state_.boot_id) + R"(,"BootEnv":)" +
                       json::quoted(state_.boot_env) + R"(,"Announced":)" +
                       (state_.announced ? "true" : "false") + R"(,"Power":)" + json::quoted(state_.power) +
                       R"(,"RebootedFor":)" + json::quoted(state_.rebooted_for) + "}\n",
                   0600);
      return true;
    } catch (const std::runtime_error& error) {
      report(error.what());
      return false;
    }
  }

  void read_machine(bool wait_for_change) {
    request what{"GET", path_};
    if (wait_for_change)
      what.headers = {{"If-None-Match", etag_}, {"Prefer", "wait=60"}};
    const auto reply = client_.send(std::move(what));
    if (reply.status == http_status::not_modified)
      return;
    machine_ = document_of(reply);
    if (std::exchange(etag_, reply.etag) == reply.etag && wait_for_change) // a proxy has dropped the headers
      sleep_unless_stopped(std::chrono::seconds(5));
  }

  /// Null if the machine has none in this agent's context.
  json::document current_job() {
    const auto key = json::string_at(machine_, "CurrentJob");
    const auto reply = key.empty() ? response{http_status::not_found} : client_.send({"GET", "jobs/" + key});
    auto job = reply.ok() ? document_of(reply) : json::document();
    return json::text_at(job, "Context") == options_.context ? std::move(job) : json::document();
  }

  bool current_task_failed() {
    const auto job = current_job();
    return json::text_at(job, "State") == "failed" && !json::flag_at(machine_, "Runnable") &&
           json::integer_at(job, "CurrentIndex") == json::integer_at(machine_, "CurrentTask");
  }

  /// False if there is nothing to do until the machine changes.
  bool take_step() {
    const auto facts = facts_of(machine_, options_.context);
    const auto next = next_step(facts, state_, !options_.context.empty());
    if (next == step::announce)
      return announce();
    if (next == step::run_job)
      return run_next_job();
    if (next == step::hold)
      return hold();
    const bool elsewhere = options_.context.empty() && facts.boot_env != state_.boot_env;
    if (next == step::leave_boot_env) {
      leave_boot_env(facts);
    } else if (next == step::finish && is_installer(state_.boot_env) && options_.context.empty() &&
               json::text_at(machine_, "Workflow")
                   .empty()) { // otherwise the machine would install itself again
      client_.patch(path_, {{"test", "/Workflow", R"("")"}, {"replace", "/Stage", R"("local")"}});
      end(0);
    } else if (options_.oneshot) {
      end(next == step::wait && (elsewhere || current_task_failed()) ? 1 : 0);
    } else if (elsewhere && std::exchange(explained_, facts.assignment) != facts.assignment) {
      report("the machine has rebooted for the bootenv " + facts.boot_env + ", but is in " + state_.boot_env +
             " again. Make it boot from the network; until then it runs no task");
      state_.announced = false;
    }
    return false;
  }

  /// An installer ends, so that the machine boots its disk. Any other system keeps running.
  bool hold() {
    if (std::exchange(explained_, "held") != "held")
      report("the machine's installation is held, so no task runs. See holdfast doctor");
    if (options_.oneshot || (options_.context.empty() && is_installer(state_.boot_env)))
      end(options_.oneshot ? 1 : 0);
    return false;
  }

  /// Tells the cluster that the machine's bootenv is running. A failed task is repeated only if an operator asks for it.
  bool announce() {
    std::vector<patch_step> steps{{"test", "/BootEnv", json::quoted(state_.boot_env)},
                                  {"replace", "/Runnable", "true"}};
    if (options_.rewind && !json::array_at(machine_, "Tasks").empty())
      steps.push_back({"replace", "/CurrentTask", "-1"});
    if (options_.rewind || (!json::flag_at(machine_, "Runnable") && !current_task_failed()))
      if (const auto reply = client_.patch(path_, steps); !reply.ok()) {
        report("cannot make the machine runnable: " + error_of(reply));
        return false;
      }
    state_.announced = true;
    state_.rebooted_for.clear();
    save_state();
    return true;
  }

  bool run_next_job() {
    const auto reply = client_.send({"POST", "jobs",
                                     R"({"Machine":)" + json::quoted(options_.machine) + R"(,"Context":)" +
                                         json::quoted(options_.context) + '}'});
    if (reply.status == http_status::conflict)
      return release_unstarted_job();
    if (reply.status == http_status::no_content)
      return false;
    const auto job = document_of(reply);
    if (options_.context.empty() &&
        json::text_at(job, "BootEnv") != state_.boot_env) // it has changed since it was read
      return true;
    const auto result =
        run_job(client_, job, directory_ / "runner", [this](const outcome& one) { prepare_end(one); });
    if (result && !result->request.empty())
      exit_status_ = state_.power.empty() ? 0 : power(state_.power);
    return result.has_value();
  }

  /// An agent died before it had claimed its job. The server hands an incomplete job out again, with its token, unless the
  /// task list has changed.
  bool release_unstarted_job() {
    const auto job = current_job();
    return json::text_at(job, "State") == "created" &&
           client_
               .patch("jobs/" + json::string_at(job, "Uuid"),
                      {{"test", "/State", R"("created")"}, {"replace", "/State", R"("incomplete")"}})
               .ok();
  }

  /// Saves what the task has asked for before its job ends, so that the agent's death cannot skip it.
  void prepare_end(const outcome& result) {
    if (result.failed || result == outcome{})
      return;
    client_.patch(path_, {{"test", "/BootEnv", json::quoted(json::text_at(machine_, "BootEnv"))},
                          {"replace", "/Runnable", "false"}});
    if (result.request.empty())
      return;
    state_.announced = false;
    if (may_use(result.request))
      state_.power = result.request;
    save_state();
  }

  [[nodiscard]] bool may_use(std::string_view command) const {
    return !options_.skip_power && options_.context.empty() &&
           (command == "poweroff" || (command == "reboot" && !is_installer(state_.boot_env)));
  }

  void leave_boot_env(const machine_facts& facts) {
    report("the machine's bootenv is now " + facts.boot_env);
    if (!may_use("reboot"))
      return end(0);
    state_.rebooted_for = facts.assignment;
    state_.power = "reboot";
    // Without the record, only an agent that has seen its own bootenv in this boot knows that it is not in a reboot loop.
    if (!save_state() && !state_.announced)
      throw std::runtime_error("the machine must reboot into " + facts.boot_env +
                               ": free some disk space, or reboot it yourself");
    exit_status_ = power("reboot");
  }

  /// Whoever starts the agent again wants it to continue.
  void end(int status) {
    state_.announced = false;
    save_state();
    exit_status_ = status;
  }

  static int power(const std::string& command) {
    report("running " + command);
    run_command({command == "poweroff" ? "poweroff" : "reboot"});
    return 0;
  }

  /// Without it, the agent would stop for good when its token expires.
  void renew_token() {
    if (options_.token_file.empty() || steady_clock::now() < next_renewal_)
      return;
    next_renewal_ = steady_clock::now() + std::chrono::days(1);
    try {
      // An operator may have put another token there for the next start.
      if (read_token(options_.token_file) != client_.options().token)
        return;
      rotate_token_if_due(client_, options_);
      auto token = json::string_at(document_of(request_token(client_, options_.machine)), "Token");
      replace_text(options_.token_file, token + '\n', 0600);
      client_.use_token(std::move(token));
    } catch (const stopped&) {
      throw;
    } catch (const std::runtime_error& error) {
      report(std::string("cannot renew the token: ") + error.what());
    }
  }

  api_client& client_;
  const agent_options& options_;
  std::string path_;
  std::filesystem::path directory_;
  net::unique_fd lock_;
  saved_state state_;
  json::document machine_;
  std::string etag_;
  std::string explained_; ///< the assignment for which it has said why it waits
  steady_clock::time_point next_renewal_{};
  std::optional<int> exit_status_;
};

} // namespace

int run_agent(api_client& client, const agent_options& options) {
  return agent_loop(client, options).run();
}

bool is_installation_held(const json::value& machine) {
  const auto* meta = json::object_at(machine, "Meta");
  return meta != nullptr && json::text_at(*meta, "holdfast/installation").starts_with("held");
}

void check_boot_env(api_client& client, const std::string& name) {
  if (!name.empty() && client.send({"GET", "bootenvs/" + url_encoded(name)}).status == http_status::not_found)
    throw std::runtime_error("the bootenv " + name + " does not exist: correct --bootenv or RS_BOOTENV");
}

std::string read_token(const std::string& file) {
  auto text = read_line(file);
  text =
      util::without_comment_lines(text.erase(0, text.find_first_not_of("\xEF\xBB\xBF"))); // a byte order mark
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  if (const auto printed = json::parse(text); printed && printed->IsObject())
    text = json::string_at(*printed, "Token");
  text.erase(0, text.find_first_not_of(" \t\r\n"));
  if (text.empty())
    throw std::runtime_error("--token-file " + file + " is missing or has no token: write the output of " +
                             "`holdfast machines token NAME ttl 3y` there");
  return text;
}

response request_token(api_client& client, const std::string& machine) {
  return client.send({"GET", "machines/" + machine + "/token?ttl=3y"});
}

} // namespace holdfast::agent
