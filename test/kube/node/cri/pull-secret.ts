import type { Secret } from '../../../../src/kube/api/generated/core.ts'

/** Encodes text as a Secret's data holds it. */
export const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** An image pull secret with a user name for each location. */
export function pullSecret(users: Readonly<Record<string, string>>): Secret {
  const auths = Object.entries(users).map(([at, user]) => [at, { auth: base64(`${user}:p:w`) }])
  const data = { '.dockerconfigjson': base64(JSON.stringify({ auths: Object.fromEntries(auths) })) }
  return { type: 'kubernetes.io/dockerconfigjson', data } as unknown as Secret
}
