import { resourceAt } from '../../apiserver/storage/registry-path.ts'

const ROOT = '/registry/'

/** The arguments of `keelson rewind` for the object of a key, or the namespace of a prefix. */
export function targetOfKey(key: string): readonly string[] | undefined {
  if (!key.startsWith(ROOT)) return undefined
  const path = key.slice(ROOT.length)
  const { group, plural } = resourceAt(path)
  // Services, Endpoints and custom resources lie two levels deep.
  const isDeep = /^(services|[^/]*\.[^/]*)\//.test(path)
  const [first = '', second, ...more] = path.split('/').slice(isDeep ? 2 : 1)
  if (first === '' || plural === '' || more.length > 0) return undefined
  const kind = group === '' ? plural : `${plural}.${group}`
  if (second === undefined) return [`${kind}/${first}`]
  return second === '' ? [`namespace/${first}`] : [`${kind}/${second}`, '-n', first]
}
