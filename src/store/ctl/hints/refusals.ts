/** One gRPC status covers many refusals, so etcd's text, which is part of its API, is the code. */
const HINTS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'user name is empty':
      'If authentication is on, log in with --user NAME, which asks for the password.',
    'authentication failed, invalid user ID or password':
      'Check --user and --password, or the variables ETCDCTL_USER and ETCDCTL_PASSWORD.',
    'invalid auth token': 'The token has expired, or is from another cluster. Log in with --user.',
    'permission denied':
      'No role of this user allows that. keelson user get NAME --detail lists its permissions, ' +
      'and root adds one with keelson role grant-permission.',
    'root user does not exist': 'Create it first, with keelson user add root.',
    'root user does not have root role': 'Run keelson user grant-role root root first.',
    'user name not found': 'keelson user list shows the users.',
    'role name not found': 'keelson role list shows the roles, and keelson role add creates one.',
    'requested lease not found':
      'The lease has expired or was revoked, or its ID is not in hexadecimal: JSON output has ' +
      'it in decimal. keelson lease list shows the leases that exist, and keelson lease ' +
      'grant SECONDS makes one.',
    'mvcc: required revision has been compacted':
      'The store no longer keeps that revision. A backup may have it: see --at and ' +
      '--from-backup in keelson get --help.',
    'mvcc: required revision is a future revision': 'keelson status shows the current revision.',
    'mvcc: database space exceeded':
      'The store has reached its --quota-backend-bytes, a prefix its --prefix-quota, or a disk ' +
      'is nearly full. Before you delete anything, see keelson status and keelson alarm list.',
    'request is too large':
      "The request exceeds the members' --max-request-bytes. Split it, or raise that flag.",
    'too many operations in txn request':
      "The transaction exceeds the members' --max-txn-ops. Split it, or raise that flag.",
    'duplicate key given in txn request':
      'A section of a transaction may change each key only once.',
    'key is not provided':
      "The key is empty, perhaps from an unset variable. --prefix '' selects all keys.",
    'too many requests':
      'The store is overloaded, or this client is over a limit. See keelson top --clients and ' +
      'keelson limit list.',
    'member not found': 'keelson member list shows the IDs.',
    'unhealthy cluster':
      'A member is down, or has started in the last seconds, so the change could cost the ' +
      'quorum. keelson status --cluster shows which.',
    'rpc not supported for learner':
      'This endpoint is a learner. Choose a voting member, which keelson member list shows.',
  }).map(([text, hint]) => [`etcdserver: ${text}`, hint]),
)

/** The refusals that have a hint. */
export const HINTED_REFUSALS: readonly string[] = [...HINTS.keys()]

/** The way out of a refusal with this message, if the message does not imply it. */
export function refusalHint(message: string): string | undefined {
  return HINTS.get(message)
}
