// The catalogue of the codes of findings. Each book's reference/findings.md is generated from it.
import { OBJECT_CODES } from './object-codes.ts'
import { TAKEOVER_CODES } from './takeover-codes.ts'

/** The description of one code, in Markdown. */
export interface CodeEntry {
  readonly meaning: string
  readonly advice: string
  /**
   * Marks a finding that is not a fault, so only `status` shows it. A `precaution` warns about the
   * setup of a cluster that works. A `total` counts what other findings name. A `retired`
   * code was released, and no check has it any more.
   */
  readonly mark?: 'precaution' | 'total' | 'retired'
}

/** The entries, under the headings of the reference pages. */
export const CODES_BY_TOPIC = {
  'Any check': {
    Ok: {
      meaning: 'The check passed.',
      advice: 'Nothing needs to be done.',
    },
    NotChecked: {
      meaning: 'The check could not run or could not finish, so its result is unknown.',
      advice: 'Read the reason under the finding, fix it, and run the command again.',
    },
    MoreFindings: {
      meaning: 'A check has more findings than `status` prints.',
      advice: 'Run `keelson why -A`. For claims, read `claims` in `keelson status --output json`.',
      mark: 'total',
    },
  },
  'The API servers and the clocks': {
    ApiAddressSilent: {
      meaning: 'No API server answers at the shared address in the kubeconfigs.',
      advice: 'The leader holds that address, so read `journalctl -u keelson` on the leader.',
    },
    ApiServerSilent: {
      meaning: 'A member is running, but its API server does not answer.',
      advice: 'Read `journalctl -u keelson` on that machine, and restart the service.',
    },
    ApiUnreachable: {
      meaning: 'The command could not read from the Kubernetes API.',
      advice: 'Check that Keelson runs on the members, and run `keelson doctor`.',
    },
    ClockDiffers: {
      meaning: 'The clocks of two members differ by more than 30 seconds.',
      advice: 'Run `sudo timedatectl set-ntp true` on both machines.',
    },
  },
  'The members': {
    MemberAlarm: {
      meaning:
        'A member reports an alarm, such as NOSPACE or CORRUPT, so the store refuses writes.',
      advice: 'Run `keelson alarm list`, and fix the cause of the alarm.',
    },
    DiskDamaged: {
      meaning: "A member's data is damaged or deleted, and it runs on because the store needs it.",
      advice:
        'Run `keelson snapshot save` now. Then start the missing members, or restore a lone one.',
    },
    TwoStores: {
      meaning: 'A member has met another store that claims it, as after the loss of several disks.',
      advice: 'Neither store changes the other. Choose one, as the finding and the log describe.',
    },
    MemberSilent: {
      meaning: 'A member of the store does not answer.',
      advice: 'Start the member. If it is lost for good, remove it while the store has a quorum.',
    },
    MemberWithoutLeader: {
      meaning: 'A member answers, but has no leader.',
      advice: 'Check that the member can connect to the other members.',
    },
    NoSpareMember: {
      meaning: 'All voting members work, but the store would lose its quorum if one failed.',
      advice: 'Add a third member.',
      mark: 'precaution',
    },
    QuorumAtRisk: {
      meaning: 'A member is not working, and one more failure would cost the store its quorum.',
      advice: 'Start or replace the missing member.',
    },
    QuorumLost: {
      meaning: 'The store has no working majority, so it accepts no writes.',
      advice:
        'Start or reconnect the missing members. If they are lost, see `keelson help recover`.',
    },
    QuotaNearlyFull: {
      meaning: 'The stored history takes more than 85 % of the quota, at which writes fail.',
      advice: 'Compact, set `--auto-compaction-near-quota`, delete keys, or raise the quota.',
    },
    StoreRefuses: {
      meaning: 'The store refused to list its members, for example because it requires a login.',
      advice: 'Run `keelson status --cluster --user NAME`.',
    },
  },
  'The load of the store': {
    ClientDominates: {
      meaning: 'One client causes more than half of the load, and its load is heavy.',
      advice: 'Stop the client, or limit it with the printed `keelson limit set` command.',
    },
    LimitRefuses: {
      meaning: 'The store has limits, and has refused requests in the last minute.',
      advice: 'If that is not intended, check `keelson limit list` and `keelson top --clients`.',
    },
    LimitsInvalid: {
      meaning: 'The stored limits are invalid, so the store enforces none.',
      advice: 'Run `keelson limit remove --all`, and set the limits again.',
    },
    LogSyncSlow: {
      meaning: "A running member's disk is slow to sync the log, or has stalled.",
      advice: 'Stop other heavy users of that disk, or move the data directory to a faster disk.',
    },
    PeerSlow: {
      meaning: 'A member is far behind the leader, or a round trip between the two is slow.',
      advice: "Check that member's processor and disk, and its network path to the leader.",
    },
    PrefixGrows: {
      meaning: 'A prefix gains keys quickly, or its writes will soon fill the quota.',
      advice: 'Stop its writer or limit the prefix. Then delete the unwanted keys, and compact.',
    },
    WatcherLags: {
      meaning: 'A watcher is many revisions behind the store.',
      advice: 'Make its client read faster, or watch fewer keys.',
    },
  },
  'Nodes and their network': {
    AgentFails: {
      meaning: 'A host program that the agent needs, such as `nft` or `ip`, keeps failing.',
      advice: 'Fix the quoted error. The agent retries automatically.',
    },
    ApiNeverReached: {
      meaning: "This machine's agent has no record of ever reaching an API server.",
      advice: 'Start `keelson join`. If it runs with `--root-dir`, pass the same flag to `doctor`.',
    },
    DiskFilling: {
      meaning: 'A pod is filling the disk of its node.',
      advice: 'Stop the pod, or give it an `ephemeral-storage` limit or a larger claim.',
    },
    DiskPressure: {
      meaning: "A node's disk is nearly full, so the node evicts pods and accepts no new ones.",
      advice: 'Free some space on that disk.',
    },
    MachineIndispensable: {
      meaning: 'Losing one machine would cause an outage that does not end by itself.',
      advice: 'Add machines, replicas or replicated volumes. See `keelson plan --lose MACHINE`.',
      mark: 'precaution',
    },
    MemoryPressure: {
      meaning: 'A node is short of memory.',
      advice: 'Stop some pods on that node, or give them memory limits.',
    },
    NetworkRestored: {
      meaning: `In the last minute, an agent restored network rules, routes or interfaces that another program had removed.`,
      advice: "If this happens again, configure that node's firewall to flush only its own tables.",
    },
    NetworkUnavailable: {
      meaning: "A Node's condition says that its pod network is not set up.",
      advice: 'Read the logs of the network add-on on that node.',
    },
    NoNodeReady: {
      meaning: 'The cluster has nodes, but none of them is ready.',
      advice: 'Start Keelson on each node, and run `keelson doctor` there.',
      mark: 'total',
    },
    NodeNotReady: {
      meaning: 'A node reports that it cannot run pods, or has not registered yet.',
      advice: 'Run `keelson doctor` on that node, and read its log.',
    },
    NodeSilent: {
      meaning: 'A node has stopped sending heartbeats, or does not answer the other nodes.',
      advice: 'Check that the machine is up, and run `keelson doctor` there.',
    },
    NodesDown: {
      meaning: 'Some nodes are not ready.',
      advice: 'Start those nodes, or remove them from the cluster.',
      mark: 'total',
    },
    PIDPressure: {
      meaning: 'A node is running out of process IDs.',
      advice: 'Find and stop the pod that starts too many processes.',
    },
    PodNetworkDegraded: {
      meaning: 'A node cannot reach the pods of another node.',
      advice: 'Follow the message, which names the port to open or the setting to change.',
    },
    PodsOnDeadNode: {
      meaning: 'Pods are assigned to a node that is down. kubectl may still show them as Running.',
      advice: 'Start the node. Before you remove it instead, check `keelson volume list`.',
      mark: 'total',
    },
    PortRefuses: {
      meaning: 'A machine refuses connections to its API server, its peer port or its agent.',
      advice: 'Start Keelson on that machine.',
    },
    PortSilent: {
      meaning: "A connection to a machine's API server, peer port or agent gets no answer.",
      advice: 'Check that the machine is up, and run `keelson doctor` there to check its firewall.',
    },
  },
  'Settings and manifests': {
    ManifestsNotApplied: {
      meaning: 'The cluster differs from the files in a `--manifests` folder.',
      advice: `Fix the files. If you no longer use the folder, delete the ConfigMap that the finding names.`,
    },
    SettingNotFollowed: {
      meaning: 'A machine cannot apply a setting of the cluster.',
      advice: 'Fix the cause on that machine, or change the setting with `keelson settings`.',
    },
  },
  Volumes: {
    BackupIsNewer: {
      meaning:
        'A volume does not fail over, because a backup or a restore is newer than its replica.',
      advice:
        'Compare them with `keelson volume points CLAIM`, and run one of the ' +
        'commands in the message.',
    },
    NewerCopyIsAway: {
      meaning: 'A volume does not fail over, because a node that is down may have a newer copy.',
      advice: 'Start that node, or accept the older copy with the command in the message.',
    },
    VolumeFilesMissing: {
      meaning: "A volume's files are missing from its node.",
      advice: "Mount the volume's disk again, or run `keelson restore claim CLAIM`.",
    },
    VolumeFull: {
      meaning: 'A volume has used at least 97 % of its enforced size, so writes fail.',
      advice: 'Enlarge the claim with the printed `kubectl patch` command.',
    },
    VolumeKept: {
      meaning: `A restored store lists a volume as deleted. Keelson keeps the files, because they may be newer than the backup.`,
      advice:
        'Check `keelson volume points CLAIM`. If you do not need the files, ' +
        'delete the PersistentVolume.',
    },
    VolumeNearlyFull: {
      meaning: 'A volume has used at least 85 % of its enforced size.',
      advice: 'Enlarge the claim with the printed `kubectl patch` command.',
    },
    VolumeOverCapacity: {
      meaning: 'A volume whose size is not enforced holds more than its claim requests.',
      advice: 'Delete files in the volume, or enlarge the claim.',
    },
    VolumePoolLost: {
      meaning: `The image file of a node's volume pool was deleted or replaced. The next reboot loses the volumes in it.`,
      advice:
        'Before you reboot, run `keelson backup`, and move the volumes with `keelson volume move`.',
    },
    VolumeRecovering: {
      meaning: 'No pod can use a volume until its nodes have reported which copies they have.',
      advice:
        'Start the nodes that are down. `keelson volume points CLAIM` lists the known copies.',
    },
    WritesLost: {
      meaning: 'A volume may lack writes, after a failover or a restore of the store.',
      advice:
        'Look for the writes with `keelson volume points CLAIM`, then run ' +
        '`keelson volume dismiss CLAIM`.',
    },
  },
  'Backups of the store': {
    BackupDamaged: {
      meaning: 'A verification found damaged files among the backups.',
      advice: 'Run `keelson backup`, and then `keelson backup verify`.',
    },
    BackupFailed: {
      meaning: 'The latest attempt at a scheduled backup failed.',
      advice: "Fix the error in the leader's log. `keelson backup` takes a backup now.",
    },
    BackupNotProven: {
      meaning:
        'No backup of the store has passed a trial restore recently, ' +
        'or the backup that passed was taken while the store was still empty.',
      advice: 'Run `keelson backup verify`. If the backup is empty, run `keelson backup` first.',
      mark: 'precaution',
    },
    BackupPasswordPartial: {
      meaning: 'The password file of this member does not open the saved keys of some backups.',
      advice: 'Run `keelson backup change-password` with the old and the new password.',
    },
    BackupPasswordWrong: {
      meaning: 'The password file of this member does not open the backups, so it takes none.',
      advice: "Write the backups' password into the file, or run `keelson backup change-password`.",
    },
    BackupTooOld: {
      meaning: 'The newest backup is older than twice the interval of the schedule.',
      advice: "Look for errors in the leader's log. `keelson backup` takes a backup now.",
    },
    ChangesNotSaved: {
      meaning: 'The latest changes of the store have not reached the backup in time.',
      advice:
        "Look for errors in the leader's log. Saving goes on by itself once the place answers.",
    },
    BackupsOnOwnDisk: {
      meaning: "The backups are in a member's data directory, and would be lost with its disk.",
      advice: 'Set `backup-to` to storage outside the machine with `keelson settings set`.',
      mark: 'precaution',
    },
    NoBackupSchedule: {
      meaning: 'A cluster of machines takes no scheduled backups.',
      advice: 'Set `backup-to` with the printed `keelson settings set` command.',
      mark: 'precaution',
    },
    NoBackupYet: {
      meaning: 'Backups are scheduled, but the first one has not finished.',
      advice: 'Wait for the schedule, or run `keelson backup`.',
      mark: 'precaution',
    },
  },
  'Backups of volumes': {
    VolumeBackupDamaged: {
      meaning: 'The newest backup of a volume is damaged.',
      advice: 'Run `keelson backup`, and then `keelson backup verify`.',
    },
    VolumeBackupNotProven: {
      meaning: 'No backup of a volume has passed a trial restore recently.',
      advice: 'Run `keelson backup verify`, or raise the setting `backup-verify-budget`.',
      mark: 'precaution',
    },
    VolumeBackupNotScheduled: {
      meaning: 'A volume has a backup, but no schedule takes new ones.',
      advice: 'Run `keelson settings set backup-volumes=true`, or pass `--backup-volumes` to `up`.',
      mark: 'precaution',
    },
    VolumeBackupTooOld: {
      meaning: "A volume's newest backup is older than twice the interval of the schedule.",
      advice: "Run `keelson backup`. Look for errors in the claim's Events and the leader's log.",
    },
    VolumeNotSaved: {
      meaning: 'A local volume has no backup of its present files.',
      advice: 'Turn on `backup-volumes`, and run `keelson backup`.',
      mark: 'precaution',
    },
    VolumeOfOtherDriver: {
      meaning: "Keelson cannot back up a volume, because it is not one of Keelson's local volumes.",
      advice: 'Back up the volume with another tool, and add the printed annotation to its claim.',
      mark: 'precaution',
    },
    VolumesNotSaved: {
      meaning: 'The store has a recent backup, but some local volumes have none.',
      advice: 'Follow the advice of each `VolumeNotSaved` finding.',
      mark: 'precaution',
    },
  },
  'Certificates and access': {
    CertificateExpired: {
      meaning: 'A certificate on this host has expired.',
      advice: `Restart Keelson to renew it. A node whose client certificate has expired needs a new join token.`,
    },
    CertificateExpiresSoon: {
      meaning: 'A certificate has less than 5 % of its lifetime left.',
      advice:
        'Restart Keelson to renew it. For a CA, run `keelson certificate rotate` on a member.',
    },
    CertificateNotYetValid: {
      meaning: "By this host's clock, a certificate becomes valid only in the future.",
      advice: 'Correct the clock with `sudo timedatectl set-ntp true`.',
    },
    CertificateUnreadable: {
      meaning: 'A certificate file cannot be read or parsed.',
      advice: 'Restore the file from a backup.',
    },
    NodeCertifiedAsApiServer: {
      meaning: `A node has a valid certificate for the address of an API server, and could impersonate that server.`,
      advice: 'Run `keelson certificate rotate`.',
      mark: 'precaution',
    },
    PodSecurityIgnored: {
      meaning: 'A member runs a release before 0.5.0, whose API server ignores `pod-security`.',
      advice: 'Upgrade that machine with `keelson upgrade`.',
      mark: 'precaution',
    },
    PodsReachHost: {
      meaning: "A user that may create pods can mount a member's disk and read the cluster's keys.",
      advice: 'Run `keelson settings set pod-security=baseline`.',
      mark: 'precaution',
    },
    ProxyMetricsOpen: {
      meaning:
        'Any pod can read the metrics of the Ingress proxies, which reveal the names of Services.',
      advice: 'To restrict the metrics, set `metricsFrom` with the printed `kubectl` command.',
      mark: 'precaution',
    },
  },
  'The host': {
    AddressMissing: {
      meaning: "The node's address is not an address of this host.",
      advice: 'Pass `--node-ip` with an address of this host.',
    },
    AgentTablesSaved: {
      meaning:
        "The saved nftables rules contain Keelson's tables, so reloading the firewall can fail.",
      advice: 'Delete the tables `keelson-*` from the file that the message names.',
    },
    CgroupControllerMissing: {
      meaning: 'The cgroup controller `cpu` or `memory` is not available.',
      advice:
        "Enable it on the kernel's command line, or pass `--no-cgroups` to run " +
        'pods without limits.',
    },
    ClockNotSynchronized: {
      meaning: 'This host does not report a synchronized clock.',
      advice: 'Run `sudo timedatectl set-ntp true`.',
    },
    CniConfigElsewhere: {
      meaning: `The host's containerd reads its CNI configuration from a directory that the agent does not write to.`,
      advice: "Pass `--cni-conf-dir` with containerd's directory.",
    },
    CniPluginsElsewhere: {
      meaning: "The host's containerd does not find the CNI plugins.",
      advice: 'Set `bin_dir` in `/etc/containerd/config.toml`, and restart containerd.',
    },
    DiskLow: {
      meaning:
        'The data disk has less than 1 GiB free or, on a machine that runs pods, less than 15 %.',
      advice: 'Free some space on that disk.',
    },
    DiskNotWritable: {
      meaning: 'Keelson cannot write a file in the data directory.',
      advice: 'Fix the quoted error, or pass another `--data-dir`.',
    },
    DiskSlow: {
      meaning: 'An fsync takes more than 10 ms, which slows down every write to the store.',
      advice: 'Pass `--data-dir` with a directory on a faster disk.',
    },
    ConntrackTableSmall: {
      meaning:
        "The kernel's connection-tracking table has fewer than 131,072 entries, and Keelson runs " +
        'in a container, where it cannot enlarge the table.',
      advice: "Run the printed command on the container's host, and repeat it at each boot.",
    },
    FirewallBlocksPods: {
      meaning: 'A firewall drops packets by default, and has no rule for the addresses of pods.',
      advice: 'Run the printed commands, which add the rules.',
    },
    FirewallBlocksPorts: {
      meaning:
        'A firewall drops packets by default, and has no rule for a port that other machines need.',
      advice: 'Run the printed commands, which open the ports.',
    },
    NoBridgeFilter: {
      meaning:
        'The module `br_netfilter` is not loaded, so a pod under a network ' +
        'policy cannot talk to other pods on its node.',
      advice: 'Run `sudo modprobe br_netfilter`, and load the module at each boot.',
    },
    NoCgroups: {
      meaning: '`keelson up` cannot use cgroups, so the limits of containers are not enforced.',
      advice: 'Start Keelson as root, or let systemd delegate cgroups to your user.',
    },
    NoDefaultRoute: {
      meaning: "This host has no default route, so Keelson cannot choose the node's address.",
      advice: 'Pass `--node-ip` with an address of this host.',
    },
    NoNameServer: {
      meaning:
        '`resolv.conf` lists no DNS server, so pods can resolve only names inside the cluster.',
      advice: 'Add a `nameserver` line, or pass another file with `--resolv-conf`.',
    },
    NoNamespaces: {
      meaning: '`keelson up` may not create the Linux namespaces for its nodes.',
      advice: `Follow the printed advice, which depends on whether a sysctl, AppArmor or a container forbids them.`,
    },
    NoSubordinateIds: {
      meaning:
        'Without root, containers can run only as root, so `keelson up` simulates pods by default.',
      advice: 'Install `newuidmap`, and give your user a range in `/etc/subuid` and `/etc/subgid`.',
    },
    NoTunDevice: {
      meaning: 'Under `keelson up` without root, containers cannot reach other hosts.',
      advice: 'Allow your user to read and write `/dev/net/tun`.',
    },
    NotLinux: {
      meaning: 'This host does not run Linux, so it cannot run containers.',
      advice: 'Use a Linux host, or run `keelson up` with simulated nodes.',
    },
    NotRoot: {
      meaning: 'Only root can check a host for `init` or `join`.',
      advice: 'Run the command with `sudo`.',
    },
    OptionalProgramMissing: {
      meaning: 'A program that only one feature needs is not installed.',
      advice: 'If you need the feature that the message names, run the printed install command.',
    },
    PortUnavailable: {
      meaning: 'Keelson cannot listen on a port that it needs.',
      advice: 'Stop the program that uses the port. For a move from etcd, choose another port.',
    },
    ProgramFails: {
      meaning: 'A program is installed, but is too old or fails a quick test.',
      advice:
        "Fix the quoted error. For `ip` and `nft`, check that the kernel's modules are installed.",
    },
    ProgramMissing: {
      meaning: 'A program that a node needs to run containers is not installed.',
      advice: 'Run the printed install command.',
    },
    RangeOverlaps: {
      meaning: 'The address range of pods or Services overlaps another network.',
      advice:
        'For a new cluster, pass another `--cluster-cidr` or ' +
        "`--service-cluster-ip-range`. Otherwise, renumber the host's network.",
    },
    ResticTooOld: {
      meaning: "This host's restic cannot open volume backups that a newer restic has created.",
      advice: 'Install restic 0.14 or later.',
    },
    RuntimeSilent: {
      meaning: 'The container runtime at `--runtime-endpoint` does not answer.',
      advice: 'Run `sudo systemctl start containerd`.',
    },
    RuntimeWithoutCri: {
      meaning: "The host's containerd has its CRI plugin disabled.",
      advice:
        'Remove `cri` from `disabled_plugins` in ' +
        '`/etc/containerd/config.toml`, and restart containerd.',
    },
  },
  'The self-test': {
    SelfTestFailed: {
      meaning: 'A check with real pods failed, or the self-test could not finish.',
      advice: 'Follow the printed advice, and then run `keelson doctor --try` again.',
    },
    SelfTestLeftovers: {
      meaning: "The self-test's namespace or volumes still exist 90 seconds after their deletion.",
      advice: 'Run the printed `keelson why` command to see what blocks the deletion.',
    },
  },
  'A move from etcd': {
    ClientAuthMissing: {
      meaning: 'etcd requires client certificates, but the new member would not.',
      advice: "Pass etcd's `--trusted-ca-file` to the new member.",
    },
    ClientUrlDiffers: {
      meaning: "The new member advertises none of etcd's client addresses.",
      advice: "Add the new address to the clients' endpoints, or to their load balancer.",
    },
    ClientUrlMissing: {
      meaning: 'etcd serves clients at an address on which the new member would not listen.',
      advice: 'Add the address to `--listen-client-urls`.',
    },
    CopyDiffers: {
      meaning:
        "The member follows etcd already, but its copy differs from etcd's data, as after a " +
        'restore of etcd.',
      advice: 'Stop Keelson, empty its data directories, and start it again.',
    },
    DataDirNotEmpty: {
      meaning: 'The data directory already holds the data of etcd or of a Keelson member.',
      advice: 'Pass an empty `--data-dir`.',
    },
    DiskTooSmall: {
      meaning: "The disk lacks space for etcd's snapshot and the imported data.",
      advice: 'Free some disk space, or pass another `--data-dir`.',
    },
    EtcdAlarm: {
      meaning: 'etcd has an active alarm.',
      advice: 'Fix the cause, and disarm the alarm before the move.',
    },
    EtcdMemberDown: {
      meaning: 'A member of etcd is down.',
      advice: 'Start the member now, or make sure that it stays down.',
    },
    EtcdMemberHidden: {
      meaning: `No client URL of an etcd member leads to it from this host, for example because it advertises localhost. At the cut-over, Keelson would be unable to confirm that the member has stopped.`,
      advice: 'Add a direct URL of that member to `--move-from`.',
    },
    EtcdMemberSilent: {
      meaning: 'A member of etcd does not answer, so Keelson cannot tell whether it is running.',
      advice:
        'Add a direct URL to `--move-from`. If the member is down for good, ' +
        'cut over with `--silent-is-stopped`.',
    },
    EtcdServesV2: {
      meaning: 'etcd serves the v2 API, whose keys the move does not copy.',
      advice: 'Switch the v2 clients to the v3 API first.',
    },
    EtcdTooOld: {
      meaning: 'etcd is older than version 3.4.',
      advice: 'Upgrade etcd to 3.4 or later.',
    },
    EtcdUnusable: {
      meaning: "The source does not answer, refuses the login, or lacks a part of etcd's API.",
      advice: 'Check the `--move-from` flags. For a store such as kine, use `keelson migrate`.',
    },
    EtcdUsersNotFenced: {
      meaning:
        'While the cut-over blocks writes to this etcd, any client can still change its users.',
      advice: 'Keep that time short with `--stop-etcd`.',
    },
    FlagMissing: {
      meaning: 'etcd runs with a flag that affects clients, and the new member lacks it.',
      advice: 'Pass the same flag to the new member.',
    },
    FlagWarning: {
      meaning:
        'A flag causes a warning at the start, for example because it has no effect in Keelson.',
      advice: 'Review the flag. The member starts despite the warning.',
    },
    GuardMissing: {
      meaning: 'etcd runs with a flag that restricts access, and the new member lacks it.',
      advice: 'Pass the same flag to the new member.',
    },
    HandshakeFails: {
      meaning: 'A client with the TLS files for etcd cannot connect to the new member.',
      advice: "Pass etcd's `--cert-file`, `--key-file` and `--trusted-ca-file`.",
    },
    InitialClusterWrong: {
      meaning: 'The `--initial-cluster` flags do not describe a new Keelson cluster.',
      advice: "List Keelson's own peer URLs, and leave out `--initial-cluster-state existing`.",
    },
    LeasesAtRisk: {
      meaning:
        "etcd's tokens end at the cut-over, and a renewal needs a valid one. A client that " +
        'does not log in again loses its leases and locks.',
      advice:
        'Before the move, give such clients certificates, or run both stores with the same ' +
        '`--auth-token jwt`.',
    },
    ListenerEnds: {
      meaning:
        'etcd serves metrics, health checks or HTTP clients at an address on which the new ' +
        'member would not listen.',
      advice: 'Point the callers at the new member, or give it that address after the cut-over.',
    },
    PeerAuthMissing: {
      meaning: "etcd's peers use TLS, but the new members would not.",
      advice: "Pass https peer URLs, and etcd's `--peer-cert-file` and related flags.",
    },
    QuotaLower: {
      meaning: "The new member's storage quota is lower than etcd's.",
      advice: "Raise `--quota-backend-bytes` to etcd's value.",
    },
    QuotaTooLow: {
      meaning: "etcd already holds more data than the new member's quota allows.",
      advice: 'Raise `--quota-backend-bytes`.',
    },
    RenewalsNeedLogin: {
      meaning:
        'etcd renews a lease whatever the token. Keelson does so only for the leases that ' +
        'exist at the cut-over.',
      advice: 'Give certificates to clients that do not log in again for a renewal.',
    },
    RequestLimitLower: {
      meaning: 'etcd accepts larger requests than the new member would.',
      advice: "Raise `--max-request-bytes` to etcd's value.",
    },
    TlsMissing: {
      meaning: 'etcd serves clients only over TLS, but the new member would serve them without it.',
      advice: "Pass https client URLs, and etcd's certificate flags.",
    },
    TlsUnexpected: {
      meaning: "etcd's clients do not use TLS, but the new member would require it.",
      advice: 'Add an http URL to `--listen-client-urls`.',
    },
    TokensEnd: {
      meaning:
        "etcd's tokens end at the cut-over, so clients that use a password must log in again.",
      advice:
        'Before the move, give such clients certificates, or run both stores with the same ' +
        '`--auth-token jwt`.',
    },
    TxnLimitLower: {
      meaning: 'etcd accepts more operations in a transaction than the new member would.',
      advice: "Raise `--max-txn-ops` to etcd's value.",
    },
    ValueTooLarge: {
      meaning: 'etcd holds a value that is too large for a client to write to the new member.',
      advice: 'Raise `--max-request-bytes`.',
    },
  },
  'A takeover of k3s or kubeadm': TAKEOVER_CODES,
  'Workloads and other objects': OBJECT_CODES,
} as const

type Topics = typeof CODES_BY_TOPIC

/** A check can create a finding only with one of these codes. */
export type FindingCode = { [Topic in keyof Topics]: keyof Topics[Topic] }[keyof Topics]

/** The entries of all topics, by code. */
export const FINDING_CODES: Readonly<Record<string, CodeEntry>> = Object.fromEntries(
  Object.values<Record<string, CodeEntry>>(CODES_BY_TOPIC).flatMap((codes) =>
    Object.entries(codes),
  ),
)
