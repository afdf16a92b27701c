import { hasKeyForm } from './key-forms.ts'

/**
 * The commands of ctl, which also work without `ctl` in front, grouped as `keelson help all` lists
 * them. They are repeated here so that dispatching a command does not load all of ctl.
 */
export const CTL_COMMANDS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Operate the store:': {
    top: 'show members, or the load of clients and prefixes, live',
    limit: 'set, list or remove limits for users and prefixes',
    snapshot: 'save, inspect or restore a snapshot file',
    migrate: 'copy all data from or to a running etcd',
    member: 'list, add, remove, update or promote members',
    endpoint: 'show the health, status or hash of endpoints',
    alarm: 'list or disarm alarms',
    defrag: 'reclaim disk space',
    compaction: 'discard history before a revision',
    'move-leader': 'transfer leadership to another member',
    downgrade: 'validate, enable or cancel a downgrade',
    hashkv: 'hash the keys in a snapshot file',
    check: 'check performance or memory use',
    'make-mirror': 'mirror keys to another cluster',
  },
  'Work with keys:': {
    get: 'read a key or a range of keys',
    put: 'write a key',
    del: 'delete a key or a range of keys',
    txn: 'run a transaction',
    watch: 'print changes of keys',
    lease: 'grant, renew, list or revoke leases',
    lock: 'acquire a named lock',
    elect: 'join or observe a leader election',
    shell: 'run commands interactively',
  },
  'Control access to keys:': {
    auth: 'enable or disable authentication',
    user: 'manage users',
    role: 'manage roles and their permissions',
  },
  'Other:': {
    completion: 'print a shell completion script',
    options: 'list the flags that all ctl commands accept',
    version: 'print the versions of Keelson and of the etcdctl that it matches',
  },
}

/** `status`, `history` and `rewind` are among them, but the help lists those with Keelson's own. */
export function isCtlCommand(word: string): boolean {
  return (
    word === 'status' ||
    hasKeyForm(word) ||
    Object.values(CTL_COMMANDS).some((group) => Object.hasOwn(group, word))
  )
}
