// What becomes of k3s's settings here. Pure.
import { joinGiven, type GivenSettingTexts } from '../../base/settings/setting.ts'

/** A key of k3s that has no effect. */
export interface UnusedK3sKey {
  /** Such as `docker`, `kubelet-arg:config` or `mirrors:docker.io:rewrite`. */
  readonly key: string
  /** It follows "has no effect: ", and never has a secret. */
  readonly reason: string
  /** Whether the key may restrict access, so that the machine must not run without it unasked. */
  readonly isGuard: boolean
}

/** Some settings of k3s, as Keelson's flags and the rest. */
export interface K3sFlagTranslation {
  readonly given: GivenSettingTexts
  readonly unused: readonly UnusedK3sKey[]
}

/** For a key that asks for what Keelson does anyway. */
export const AS_IT_IS: K3sFlagTranslation = { given: {}, unused: [] }

export function flag(name: string, ...texts: readonly string[]): K3sFlagTranslation {
  return { given: { [name]: texts }, unused: [] }
}

/** A key without effect, which restricts nothing. */
export function harmless(key: string, reason: string): K3sFlagTranslation {
  return { given: {}, unused: [{ key, reason, isGuard: false }] }
}

/** A key without effect, which may restrict access. */
export function guard(key: string, reason: string): K3sFlagTranslation {
  return { given: {}, unused: [{ key, reason, isGuard: true }] }
}

export function together(parts: readonly K3sFlagTranslation[]): K3sFlagTranslation {
  const unused = parts.flatMap((part) => part.unused)
  return {
    given: joinGiven(...parts.map(({ given }) => given)),
    unused: [...new Map(unused.map((one) => [one.key, one])).values()],
  }
}
