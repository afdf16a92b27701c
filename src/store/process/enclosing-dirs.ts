// The directories that hold those of members. A member must not mistake one for its own.
/** Where a member's data directory has its record, its kubeconfig, the API's keys and its store. */
export const MEMBER_FILES = {
  member: 'member.json',
  kubeconfig: 'admin.kubeconfig',
  keys: 'keys',
  store: 'store',
} as const

/** The file by which a directory of `up` is known. Any other folder may be called `data` too. */
export const UP_MARK = 'cluster.json'
