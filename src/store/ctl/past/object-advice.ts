import { bytesToText } from '../../../base/index.ts'
import { resourceAt } from '../../../kube/apiserver/storage/registry-path.ts'
import { keyText } from './key-text.ts'
import { shellWord } from './shell-word.ts'

const ROOT = '/registry/'

/** Says why a key or a prefix is not rewound, and names the command for its object. */
export function objectAdvice(key: Uint8Array, to: string): string {
  const command = ['keelson', 'rewind', ...targetOf(bytesToText(key)), '--to', to]
  return (
    `nothing was changed: ${keyText(key)} belongs to Kubernetes, whose API and controllers must ` +
    'see each change\nChoose a prefix without such keys. To rewind Kubernetes objects, run: ' +
    command.map(shellWord).join(' ')
  )
}

/** The object of a key, the namespace of a prefix, or else placeholders. */
function targetOf(key: string): readonly string[] {
  const unknown = ['KIND/NAME', '-n', 'NAMESPACE']
  if (!key.startsWith(ROOT)) return unknown
  const path = key.slice(ROOT.length)
  const { group, plural } = resourceAt(path)
  // Services, Endpoints and custom resources lie two levels deep.
  const isDeep = /^(services|[^/]*\.[^/]*)\//.test(path)
  const [first = '', second, ...more] = path.split('/').slice(isDeep ? 2 : 1)
  if (first === '' || plural === '' || more.length > 0) return unknown
  const kind = group === '' ? plural : `${plural}.${group}`
  if (second === undefined) return [`${kind}/${first}`]
  return second === '' ? [`namespace/${first}`] : [`${kind}/${second}`, '-n', first]
}
