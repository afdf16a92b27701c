// Whether a command may go on with k3s's settings, and what it tells about them. Pure.
import { isDeepStrictEqual } from 'node:util'
import { UsageError } from '../../base/index.ts'
import {
  readValue,
  type GivenSettingTexts,
  type SettingsTable,
} from '../../base/settings/setting.ts'
import type { UnusedK3sKey } from './translation.ts'

/** Throws for a flag that an ordinary cluster would ignore. */
export function refuseK3sFlags(given: GivenSettingTexts): void {
  const stray = ['disable', 'k3s-config', 'k3s-ignore', 'k3s-manifests'].find((name) => given[name])
  if (stray !== undefined) throw new UsageError(`--${stray} needs --like k3s`)
}

/** A line for each key without effect. Throws if one may be a guard, and is not `ignored`. */
export function unusedLines(
  file: string,
  unused: readonly UnusedK3sKey[],
  ignored: readonly string[],
): readonly string[] {
  const lineOf = ({ key, reason }: UnusedK3sKey): string => `${key} has no effect: ${reason}`
  const guards = unused.filter(({ key, isGuard }) => isGuard && !ignored.includes(key))
  if (guards.length === 0) return unused.map((one) => `${file}: ${lineOf(one)}`)
  const keys = [...ignored, ...guards.map(({ key }) => key)].join()
  throw new UsageError(
    `${file} has keys that may restrict access, and that Keelson cannot carry out ` +
      `(${guards.map(lineOf).join('. ')}); ` +
      `to run without them, remove them or pass --k3s-ignore=${keys}`,
  )
}

/** A line for each setting of k3s's files that Keelson's own flags replace. */
export function overriddenLines(
  table: SettingsTable,
  ofK3s: GivenSettingTexts,
  own: GivenSettingTexts,
): readonly string[] {
  return Object.entries(table).flatMap(([name, row]) => {
    const theirs = ofK3s[name]
    const ours = own[name]
    if (theirs === undefined || ours === undefined) return []
    const inForce = readValue(name, row, [...theirs, ...ours])
    const isReplaced =
      isDeepStrictEqual(inForce, readValue(name, row, ours)) &&
      !isDeepStrictEqual(inForce, readValue(name, row, theirs))
    return isReplaced ? `--${name} overrides the value in k3s's settings` : []
  })
}
