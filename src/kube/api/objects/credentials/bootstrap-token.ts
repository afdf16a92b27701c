import type { Secret } from '../../generated/core.ts'
import { parseTime } from '../../../../base/time/timestamp.ts'

const NODE_GROUP_PREFIX = 'system:bootstrappers:keelson:node:'

/** The `type` of the Secrets that hold bootstrap tokens. */
export const BOOTSTRAP_TOKEN_TYPE = 'bootstrap.kubernetes.io/token'
/** The group of every bootstrap token. */
export const BOOTSTRAPPERS = 'system:bootstrappers'
/** The ConfigMap that tells anonymous clients the cluster's CA. */
export const CLUSTER_INFO = { namespace: 'kube-public', name: 'cluster-info' } as const

/** The two halves of `ID.SECRET`. Only the second is confidential. */
export interface BootstrapTokenParts {
  readonly id: string
  readonly secret: string
}

/** A bootstrap token as its Secret describes it. */
export interface BootstrapToken extends BootstrapTokenParts {
  readonly description: string
  readonly authenticates: boolean
  readonly signs: boolean
  readonly extraGroups: readonly string[]
}

/** Undefined for a text that is not a bootstrap token. */
export function splitToken(text: string): BootstrapTokenParts | undefined {
  const [, id, secret] = /^([a-z0-9]{6})\.([a-z0-9]{16})$/.exec(text) ?? []
  return id === undefined || secret === undefined ? undefined : { id, secret }
}

/** Where the Secret of a token is. */
export function tokenSecretName(id: string): { readonly namespace: string; readonly name: string } {
  return { namespace: 'kube-system', name: `bootstrap-token-${id}` }
}

/** The user as whom a token authenticates. */
export function tokenUser(id: string): string {
  return `system:bootstrap:${id}`
}

/** The group of a token that admits only this node. A group's name may have no dot. */
export function groupForNode(name: string): string {
  return NODE_GROUP_PREFIX + name.replaceAll('.', ':')
}

/** The one node that a token with these groups admits. Undefined if it admits any. */
export function nodeOfToken(groups: readonly string[] = []): string | undefined {
  const group = groups.find((one) => one.startsWith(NODE_GROUP_PREFIX))
  return group?.slice(NODE_GROUP_PREFIX.length).replaceAll(':', '.')
}

/** When a token expires, in Unix milliseconds. An unreadable time counts as long past. */
export function tokenExpiry(stored: Secret): number {
  const text = fieldOf(stored, 'expiration')
  if (text === '') return Infinity
  const { seconds = 0, nanos = 0 } = parseTime(text) ?? {}
  return seconds * 1000 + Math.floor(nanos / 1e6)
}

/** The token in a Secret. Undefined if it is malformed, expired or being deleted. */
export function validToken(stored: Secret, now: number): BootstrapToken | undefined {
  const parts = splitToken(`${fieldOf(stored, 'token-id')}.${fieldOf(stored, 'token-secret')}`)
  const { name, deletionTimestamp } = stored.metadata
  if (parts === undefined || name !== tokenSecretName(parts.id).name) return undefined
  if (stored.type !== BOOTSTRAP_TOKEN_TYPE || deletionTimestamp !== undefined) return undefined
  if (tokenExpiry(stored) <= now) return undefined
  const groups = fieldOf(stored, 'auth-extra-groups')
  return {
    ...parts,
    description: fieldOf(stored, 'description'),
    authenticates: fieldOf(stored, 'usage-bootstrap-authentication') === 'true',
    signs: fieldOf(stored, 'usage-bootstrap-signing') === 'true',
    extraGroups: groups === '' ? [] : groups.split(','),
  }
}

function fieldOf({ data }: Secret, key: string): string {
  return Buffer.from(data?.[key] ?? '', 'base64').toString()
}
