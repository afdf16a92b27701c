/** Who asks. */
export interface User {
  readonly name: string
  readonly groups: readonly string[]
  /** Of a service account; names may come again. */
  readonly uid?: string
  readonly extra?: Readonly<Record<string, readonly string[]>>
}

export const AUTHENTICATED = 'system:authenticated'
export const MASTERS = 'system:masters'

/** Nobody in particular. */
export const ANONYMOUS: User = { name: 'system:anonymous', groups: ['system:unauthenticated'] }

/** Whoever reaches a port without TLS, which is for one's own machine only. */
export const OWNER: User = { name: 'system:unsecured', groups: [MASTERS, AUTHENTICATED] }

/** The groups of a service account, but for that of all who are known. */
export function accountGroups(namespace: string): readonly string[] {
  return ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
}
