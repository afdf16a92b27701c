// The codes of the store's findings. The store's reference/findings.md is generated from them.
import { verdictsWith } from '../../base/health/finding.ts'

/** The entries, under the headings of the reference page. */
export const STORE_CODES_BY_TOPIC = {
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
    PortUnavailable: {
      meaning: 'Keelson cannot listen on a port that it needs.',
      advice: 'Stop the program that uses the port. For a move from etcd, choose another port.',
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
    VolumesNotSaved: {
      meaning: 'The store has a recent backup, but some local volumes have none.',
      advice: 'Follow the advice of each `VolumeNotSaved` finding.',
      mark: 'precaution',
    },
  },
  Certificates: {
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
} as const

type Topics = typeof STORE_CODES_BY_TOPIC

/** A check of the store can create a finding only with one of these codes. */
export type StoreFindingCode = { [Topic in keyof Topics]: keyof Topics[Topic] }[keyof Topics]

/** The makers of findings for the check of that name. */
export const verdictsOf = verdictsWith<StoreFindingCode>
