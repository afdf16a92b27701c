// The credentials of image pull secrets, matched to an image by the kubelet's rules. Pure.
import type { Secret } from '../../api/generated/core.ts'
import { DEFAULT_REGISTRY, type ImageReference } from '../../api/objects/image-reference.ts'
import type { AuthConfig } from './generated/messages.ts'

type PullSecretEntry = readonly [location: string, auth: AuthConfig]

/** The credentials to try for an image: the most specific location first, then by secret. */
export function credentialsFor(
  image: ImageReference,
  secrets: readonly Pick<Secret, 'type' | 'data'>[],
): readonly AuthConfig[] {
  return secrets
    .flatMap(entriesOf)
    .filter(([location]) => matches(location, image))
    .toSorted(([a], [b]) => Number(a < b) - Number(a > b))
    .map(([, auth]) => auth)
}

/** The host to which containerd connects for a registry. */
export function serverOf(registry: string): string {
  return registry === DEFAULT_REGISTRY ? 'registry-1.docker.io' : registry
}

/** A secret that does not parse gives nothing. The parser's error would quote the secret. */
function entriesOf({ type, data }: Pick<Secret, 'type' | 'data'>): readonly PullSecretEntry[] {
  const parse = (key: string): unknown => JSON.parse(fromBase64(data?.[key] ?? ''))
  try {
    if (type === 'kubernetes.io/dockercfg') return entriesIn(parse('.dockercfg'))
    if (type !== 'kubernetes.io/dockerconfigjson') return []
    return entriesIn((parse('.dockerconfigjson') as { auths?: unknown }).auths)
  } catch {
    return []
  }
}

/** The locations and credentials in the `auths` of Docker's `config.json`. */
export function entriesIn(registries: unknown): readonly PullSecretEntry[] {
  const entries = Object.entries(registries as Record<string, Record<string, unknown> | null>)
  return entries.map(([key, fields]) => {
    const text = (name: string): string => (typeof fields?.[name] === 'string' ? fields[name] : '')
    const [username = '', ...password] = text('auth')
      ? fromBase64(text('auth')).split(':')
      : [text('username'), text('password')]
    return [locationOf(key), { username, password: password.join(':') }]
  })
}

/** `https://index.docker.io/v1/` becomes `docker.io`, and `a.example/v2/team` `a.example/team`. */
function locationOf(key: string): string {
  return key
    .replace(/^https?:\/\//, '')
    .replace(/^([^/]+)\/v[12]\//, '$1/')
    .replace(/^index\.docker\.io(?=\/|$)/, DEFAULT_REGISTRY)
    .replace(/^([^/]+)\/$/, '$1')
}

/** A `*` stands for part of one label of the host. The port must be equal, the path a prefix. */
function matches(location: string, { host, path }: ImageReference): boolean {
  const [pattern = '', ...prefix] = location.split('/')
  const literals = pattern.split(/\*+/).map((text) => RegExp.escape(text))
  // The bound keeps a pattern with many wildcards from taking exponential time.
  if (literals.length > 5) return false
  return new RegExp(`^${literals.join('[^.:]*')}$`).test(host) && path.startsWith(prefix.join('/'))
}

function fromBase64(text: string): string {
  return Buffer.from(text, 'base64').toString()
}
