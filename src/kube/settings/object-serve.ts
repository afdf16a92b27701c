import { CONTROL_PLANE_SETTINGS } from './control-plane.ts'
import { directory, duration, file, named, toggle, want } from '../../base/settings/kinds.ts'
import { declare, grouped, type ParsedSettings } from '../../base/settings/setting.ts'

const stores = declare({ form: '<urls>', parse: (given) => readUrls(given) })
const overrides = declare({ form: '<list>', parse: (given) => readOverrides(given) })

/** kube-apiserver's flags for its store. */
export const ETCD_SETTINGS = grouped('The store:', {
  'etcd-servers': stores('http://127.0.0.1:2379', 'comma-separated client URLs of the store'),
  'etcd-servers-overrides': overrides(
    undefined,
    'separate stores for single resources: group/resource#URL;URL,...',
  ),
  'etcd-prefix': named('<prefix>')('/registry', 'prefix of all keys in the store'),
  'etcd-cafile': file('', "CA certificate that verifies the store's certificates"),
  'etcd-certfile': file('', 'client certificate for the store'),
  'etcd-keyfile': file('', 'key of the client certificate'),
  'etcd-compaction-interval': duration('5m', 'time between compactions; 0 turns them off'),
})

/** The flags of `keelson object serve`. */
export const OBJECT_SERVE_SETTINGS = {
  ...ETCD_SETTINGS,
  kubeconfig: file(undefined, "write an administrator's kubeconfig to this file"),
  'no-controllers': toggle(
    'false',
    'run only the API: no controllers, scheduler or system namespaces',
  ),
  ...CONTROL_PLANE_SETTINGS,
  'listen-object-urls': {
    ...CONTROL_PLANE_SETTINGS['listen-object-urls'],
    default: 'https://127.0.0.1:6443',
    formerly: 'listen-url',
  },
  'object-keys-dir': directory('object-keys', {
    help: 'directory of the CA and token keys; all API servers of a store must share it',
    formerly: 'keys-dir',
    group: 'Kubernetes:',
  }),
}

export type ObjectServeSettings = ParsedSettings<typeof OBJECT_SERVE_SETTINGS>

function readUrls(given: string): readonly string[] {
  const urls = given.split(/[,;]/).map((url) => url.trim())
  const isValid = urls.every((url) => /^https?:\/\/[^/]+$/.test(url) && URL.canParse(url))
  return isValid ? urls : want('URLs such as http://127.0.0.1:2379')
}

function readOverrides(given: string): ReadonlyMap<string, readonly string[]> {
  const entries = given
    .split(',')
    .map((part) => part.trim())
    .map((one): [string, readonly string[]] => {
      const [resource = '', urls = ''] = one.split('#')
      const isResource = /^[a-z0-9.-]*\/[a-z]+$/.test(resource)
      if (!isResource) want('group/resource#URL;URL, as in /events#http://a:2379')
      return [resource, readUrls(urls)]
    })
  return new Map(entries)
}
