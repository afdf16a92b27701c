// The catalogue of the codes of findings. The cluster's reference/findings.md is generated from it.
import { OBJECT_CODES } from './object-codes.ts'
import { TAKEOVER_CODES } from './takeover-codes.ts'
import type { CodeEntry } from '../../base/health/finding.ts'
import { STORE_CODES_BY_TOPIC } from '../../store/health/codes.ts'

/** The entries, under the headings of the reference pages. */
export const CODES_BY_TOPIC = {
  ...STORE_CODES_BY_TOPIC,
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
  },
  Access: {
    NodeCertifiedAsApiServer: {
      meaning: `A node has a valid certificate for the address of an API server, and could impersonate that server.`,
      advice: 'Run `keelson certificate rotate`.',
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
