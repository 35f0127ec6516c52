#include "tools/client/settings.hpp"
#include "tools/client/summary.hpp"

#include <algorithm>

namespace holdfast::cli {

namespace {

struct summary_choice {
  const char* commands; ///< separated by commas; a kind stands for all verbs that print its objects
  const char* columns;  ///< one that begins with a question mark is left out unless a row has it
};

constexpr const char* object_verbs = "list,show,create,update,patch,upload,bundlize,password,bootenv,stage,"
                                     "workflow,addprofile,removeprofile,addtask,removetask,reinstall,"
                                     "cancel-install";

constexpr summary_choice summary_choices[] = {
    {"bootenvs", "Name OS=OS.Name OnlyUnknown Available Bundle Errors"},
    {"catalog_items", "Id Type Name Version"},
    {"contents",
     "Name=meta.Name Version=meta.Version Type=meta.Type Counts Description=meta.Description Warnings"},
    {"contexts", "Name Engine Image Description"},
    {"endpoints", "Id ConnectionStatus VersionSets Description"},
    {"interfaces", "Name ActiveAddress Addresses Gateway"},
    {"jobs", "Uuid Machine Task State ExitState StartTime EndTime"},
    {"leases", "Addr Client=Token State ExpireTime"},
    {"machines",
     "Name Address Workflow Stage BootEnv Runnable WorkflowComplete Profiles Errors "
     "?Installation=Meta.holdfast/installation ?Serial=Meta.holdfast/serial "
     "?SystemUUID=Meta.holdfast/system-uuid ?Ports=Meta.holdfast/ports ?Disks=Meta.holdfast/disks"},
    {"params", "Name Type=Schema.type Secure Bundle Description"},
    {"plugin_providers list,plugin_providers show", "Name Version PluginVersion"},
    {"plugins", "Name Provider Available PluginErrors"},
    {"pools", "Id ParentPool Description"},
    {"profiles", "Name Profiles Bundle Description Errors"},
    {"reservations", "Addr Client=Token Strategy Description"},
    {"roles", "Name Claims:scope,action,specific Description"},
    {"stages", "Name BootEnv Tasks Profiles Available Errors"},
    {"subnets", "Name Subnet ActiveStart ActiveEnd Enabled Proxy"},
    {"tasks", "Name RequiredParams Available Bundle Description Errors"},
    {"templates", "ID Available Bundle Description Errors"},
    {"tenants", "Name Users Members Description"},
    {"users", "Name Roles Description"},
    {"version_sets", "Id Apply DRPVersion Description"},
    {"workflows", "Name Stages Available Description Errors"},
    {"machines token,users token", "Token"},
    {"events watch", "Time Type Action Key Principal"},
    {"logs get", "Time Level Message"},
    {"logs watch", "Time Object.Level Message=Object.Message"},
    {"info get", "Name=id Version=version Address=address Port=api_port Cluster=ha_id Status=ha_status "
                 "Active=ha_active_id VirtualIP=ha_virtual_address Errors=errors"},
    {"files status,isos status",
     "Lost MissingNames Trouble RootTrouble "
     "Members:Member=Id,Heard,Names,Bytes,Missing,MissingBytes,SecondsLeft,FreeBytes,Full,RootFailed"},
    {"kv list", "Key Revision Sealed Value Base64"},
    {"services,services list", "Name Member State Failing ConfigRevision Error ConfigError"},
    {"ha peers", "Name ApiUrl ConsensusAddr Passive Observer Offline ConsensusID"},
    {"ha remove", "Name ConsensusID ApiUrl ChangePasswordsOf"},
    {"ha priority", "Name Priority"},
    {"ha roots,ha showHa", "Number Signs Made Ends BelievedBy"},
    {"ha state", "Member=ConsensusID Cluster=HaID LifeCycle Passive Observer ApiUrl ConsensusAddr "
                 "VirtualIP=VirtAddr Interface=VirtInterface LoadBalanced"},
    {"ha dump", "Cluster=HaID VirtualIP=VirtAddr LoadBalanced FaultTolerance Warnings "
                "Nodes:Name,ApiUrl,ConsensusAddr,Passive,Observer,Offline"},
    {"ha verify", "Member=ConsensusID Index Chain StateIndex StateHash Error"},
    {"system standby", "Paired Role State Active=ActiveId Epoch Alone Diverged Trouble "
                       "Streams:Name,Address,Purpose,State,Electable,LagBytes,LagMs"},
    {"vip status",
     "Member=ConsensusID VirtualIP=VirtAddr Interface=VirtInterface Mode Holder Holding LeaseLeftMs "
     "LinkUp GuardReady=Guard.Ready Conflicts=Conflicts.Count Trouble LastError Addresses"},
};

bool is_among(const char* list, const std::string& word) {
  return std::ranges::count(split_words(list, ","), word) > 0;
}

} // namespace

std::vector<std::string> summary_columns(const std::string& command) {
  const auto blank = command.find(' ');
  const bool prints_objects = is_among(object_verbs, command.substr(blank + 1));
  for (const auto& choice : summary_choices) {
    if (is_among(choice.commands, command) || (prints_objects && choice.commands == command.substr(0, blank)))
      return split_words(choice.columns, " ");
  }
  return {};
}

} // namespace holdfast::cli
