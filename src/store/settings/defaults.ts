// The defaults of a member, however it is started.
import type { GivenSettingTexts } from '../../base/settings/setting.ts'

/**
 * `server` is a bare `keelson server`. `service` is the shipped unit, image and example, which name
 * these settings in their files. `up` and `machine` are `keelson up`, and `init` or `join`.
 */
export type StartWay = 'server' | 'service' | 'up' | 'machine' | 'embed'

interface StoreDefault {
  readonly value: string
  /** The ways that keep etcd's default, with the reason why a drop-in etcd must. */
  readonly asEtcd: { readonly ways: readonly StartWay[]; readonly why: string }
}

export const STORE_DEFAULTS = {
  'auto-compaction-retention': {
    value: '1h',
    asEtcd: { ways: ['server'], why: 'clients of etcd decide themselves when history goes' },
  },
  'auto-compaction-near-quota': {
    value: 'true',
    asEtcd: { ways: ['server'], why: 'clients of etcd decide themselves when history goes' },
  },
  'local-origins-only': {
    value: 'true',
    asEtcd: { ways: ['server'], why: 'etcd serves the pages of every origin' },
  },
  'owner-only': {
    value: 'loopback',
    asEtcd: { ways: ['server', 'service'], why: 'the clients of a service run as other users' },
  },
} as const satisfies Readonly<Record<string, StoreDefault>>

/**
 * The settings of a member that starts in this way. What the user has `given` replaces a default.
 */
export function withDefaults(way: StartWay, given: GivenSettingTexts = {}): GivenSettingTexts {
  // The default retention is a time, and this mode wants a number of revisions.
  const countsRevisions = given['auto-compaction-mode']?.at(-1) === 'revision'
  const defaults = Object.entries<StoreDefault>(STORE_DEFAULTS)
    .filter(([, { asEtcd }]) => !asEtcd.ways.includes(way))
    .filter(([name]) => !(countsRevisions && name === 'auto-compaction-retention'))
    .map(([name, { value }]) => [name, [value]])
  return { ...Object.fromEntries(defaults), ...given }
}
