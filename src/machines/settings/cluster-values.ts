// The settings of a cluster as data, and the rules by which they change. Pure.
import type { GivenSettingTexts } from '../../base/settings/setting.ts'

/** The text of each setting that has been chosen for all machines. Null stands for its default. */
export type ClusterSettingValues = Readonly<Record<string, string | null>>

/** One version of a cluster's settings. */
export interface ClusterSettings {
  /** In Unix milliseconds, and greater than that of every earlier version. 0 before any choice. */
  readonly changedAt: number
  /** For a setting that is missing here, each machine keeps its own flag. */
  readonly values: ClusterSettingValues
}

/** The newest settings that a machine has seen. It starts with them while no API answers. */
export interface CachedClusterSettings extends ClusterSettings {
  /** Changes by a member's flags that the cluster has not stored yet. They are in force here. */
  readonly pending: ClusterSettingValues
  /** What the machine's own flags said at its last start. Missing if an older release made that. */
  readonly asked?: ClusterSettingValues
}

/** Those of a machine that has seen none. */
export const NO_SETTINGS: CachedClusterSettings = { changedAt: 0, values: {}, pending: {} }

/** The values that are in force on a machine. */
export function inForce({ values, pending }: CachedClusterSettings): ClusterSettingValues {
  return { ...values, ...pending }
}

/**
 * The version that a machine is to follow: the newer of its own and the published one, with its
 * pending changes. A machine never goes back, so the replay of an old version has no effect.
 */
export function newest(
  known: CachedClusterSettings,
  published: ClusterSettings | undefined,
  now: number,
): ClusterSettings {
  const own = { changedAt: known.changedAt, values: known.values }
  const base = published !== undefined && published.changedAt >= own.changedAt ? published : own
  const isNews = Object.entries(known.pending).some(([name, text]) => base.values[name] !== text)
  if (!isNews) return base
  return {
    changedAt: Math.max(now, base.changedAt + 1),
    values: { ...base.values, ...known.pending },
  }
}

/**
 * Takes in a member's flags. Its config file repeats them at each start, which must not undo a
 * later change elsewhere. So a flag counts only if it is new, has changed, or is among the `typed`
 * ones.
 */
export function withAsked(
  known: CachedClusterSettings,
  asked: ClusterSettingValues,
  typed: readonly string[],
): CachedClusterSettings {
  // The members of an older release may differ, and an upgrade must not make them alike.
  if (known.asked === undefined) return { ...known, asked }
  const changes = Object.entries(asked).filter(([name, text]) => {
    return typed.includes(name) || known.asked?.[name] !== text
  })
  return { ...known, asked, pending: { ...known.pending, ...Object.fromEntries(changes) } }
}

/**
 * Adds a member's own backup flags that the cluster lacks to a change of the place. After an
 * upgrade the others would else get its place without its `backup-keep`, and delete its history.
 */
export function withOwnBackups(
  known: CachedClusterSettings,
  own: ClusterSettingValues,
): CachedClusterSettings {
  if (!known.pending['backup-to']) return known
  const lacking = Object.entries(own).filter(
    ([name]) => isOfBackups(name) && !(name in known.values),
  )
  return { ...known, pending: { ...Object.fromEntries(lacking), ...known.pending } }
}

/**
 * A joining member's flags may be those of an old template. So they count for all only where
 * neither the cluster has a value, nor the member from which it has `inherited` its flags.
 */
export function withJoining(
  known: CachedClusterSettings,
  asked: ClusterSettingValues,
  inherited: ClusterSettingValues,
): CachedClusterSettings {
  const chosen = { ...inherited, ...known.values }
  const gaps = Object.entries(asked).filter(([name]) => !(name in chosen))
  return { ...known, asked, pending: Object.fromEntries(gaps) }
}

export function isOfBackups(name: string): boolean {
  return name.startsWith('backup-')
}

/** The last text of each of these settings that is given. */
export function valuesIn(table: object, given: GivenSettingTexts): ClusterSettingValues {
  const names = Object.keys(table).filter((name) => given[name] !== undefined)
  return Object.fromEntries(names.map((name) => [name, given[name]?.at(-1) ?? null]))
}

/** A machine's own texts, with the cluster's in place of those that belong to a table. */
export function overruled(
  table: object,
  own: GivenSettingTexts,
  values: ClusterSettingValues,
): GivenSettingTexts {
  const given = { ...own }
  for (const [name, text] of Object.entries(values)) {
    if (!Object.hasOwn(table, name)) continue
    if (text === null) delete given[name]
    else given[name] = [text]
  }
  return given
}
