// What the commands take and show that make a pair, change it and restart its nodes.
#pragma once

#include "admin/commands/arguments.hpp"
#include "admin/commands/command.hpp"

namespace tandemq {

inline constexpr auto kPairVip =
    arguments::word("vip", "The virtual address for the clients, such as 192.0.2.10/24.");
inline constexpr auto kPairNode =
    arguments::text("node", "The name of this node; without it the name of the host.");

inline constexpr CommandArgument kPairCreateArguments[] = {kPairVip, kPairNode};
inline constexpr CommandArgument kPairJoinArguments[] = {
    arguments::word("host",
                    "The address that 'pair create' or 'pair add-follower' has shown, or another "
                    "one by which this machine reaches that one."),
    arguments::word("code", "The code that it has shown."), kPairNode,
    arguments::flag("discard",
                    "Delete the sessions and messages that the broker of this machine holds.")};
inline constexpr CommandArgument kPairPlanArguments[] = {
    kPairVip, arguments::word("self", "The first machine, as NAME=ADDRESS/BITS."),
    arguments::word("peer", "The second one."),
    arguments::text("interface", "The interface of these addresses; eth0 if it is not given."),
    arguments::text("gateway", "A router that answers a ping: failover.gateway.")};
inline constexpr CommandArgument kFollowerKeyArguments[] = {arguments::word(
    "secret_file", "The replication.secret_file of the pair, such as /etc/tandemq/pair/secret.")};
inline constexpr CommandArgument kRestartArguments[] = {arguments::text(
    "timeout", "How long to wait for the other node: 30s, 5m; 5m if it is not given.")};
inline constexpr CommandArgument kVipDryRun = arguments::flag("dry_run", "Only check the change.");
inline constexpr CommandArgument kVipAddArguments[] = {
    arguments::word("address", "A free address in the clients' network, such as 192.0.2.20/24."),
    kVipDryRun};
inline constexpr CommandArgument kVipRemoveArguments[] = {
    arguments::word("address", "One of the virtual addresses."),
    arguments::flag("force", "Also if clients still use it."), kVipDryRun};
inline constexpr CommandColumn kVipColumns[] = {
    {"address", "ADDRESS"},
    {"connections", "CONNECTIONS", CommandColumn::Show::count},
    {"from", "FROM"}};
inline constexpr CommandArgument kTlsIssueArguments[] = {
    arguments::text("name",
                    "A host name or IP address to add. Repeat the option, or separate several "
                    "names by commas."),
    arguments::flag("only", "Drop the present names, and keep only those of --name."),
    arguments::path("config", false,
                    "The configuration file; otherwise /etc/tandemq/tandemq.conf. The CA is in the "
                    "directory 'pair' beside it.")};

inline constexpr CommandColumn kTlsIssueColumns[] = {{"certificate", "CERTIFICATE"},
                                                     {"names", "NAMES"}};
inline constexpr CommandArgument kChangeAlone = arguments::flag(
    "alone", "Restart this node although the other one is away. Clients are disconnected.");
inline constexpr CommandArgument kSetAddressArguments[] = {
    arguments::word("node", "The name of the node that gets the address."),
    arguments::word("address", "Its new address, in a network that the pair uses."), kChangeAlone,
    kVipDryRun};
inline constexpr CommandArgument kSetNetworkArguments[] = {
    arguments::word("network",
                    "A network in which both machines have an address, such as 10.9.0.0/24."),
    arguments::text("peer", "The address of the other node there, unless it is heartbeat.peer."),
    kChangeAlone, kVipDryRun};
inline constexpr CommandArgument kSetGatewayArguments[] = {
    arguments::words("address", "One or more addresses that answer pings, or 'none'."),
    kChangeAlone, kVipDryRun};
inline constexpr CommandArgument kWitnessAddArguments[] = {
    arguments::words("url", "Each member of the etcd cluster, such as http://192.0.2.5:2379."),
    arguments::text("user", "The user name for etcd."),
    arguments::path("password_file", false, "A file with the password of that user."),
    arguments::path("ca", false, "The authority that signed the certificate of etcd, in PEM."),
    arguments::path("cert", false, "The client certificate of this node, in PEM."),
    arguments::path("key", false, "The private key of that certificate, in PEM."),
    kChangeAlone,
    kVipDryRun};
inline constexpr CommandArgument kWitnessRemoveArguments[] = {kChangeAlone, kVipDryRun};
inline constexpr CommandColumn kWitnessLeaveColumns[] = {
    {"primary_uses_witness", "the primary uses it"}};
inline constexpr CommandArgument kSiteFollowArguments[] = {
    arguments::word("host", "The promoted follower, as HOST or HOST:PORT; the port is 7402."),
    kVipDryRun};
inline constexpr CommandArgument kSiteSwitchoverArguments[] = {
    arguments::flag("alone", "Take over although the other node of the pair does not respond."),
    arguments::flag("handover_only",
                    "Only take over, and change no file and no service. For use without systemd."),
    kVipDryRun};
inline constexpr CommandColumn kPairColumns[] = {{"done", "done"}};

}  // namespace tandemq
