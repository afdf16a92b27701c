import { resolve } from 'node:path'
import { directory, file, growingList, named, splitList, want } from '../../base/settings/kinds.ts'
import {
  declare,
  grouped,
  type DeclareSetting,
  type ParsedSettings,
} from '../../base/settings/setting.ts'

/** A registry's name becomes that of a folder. */
const HOST = /^[a-z0-9][-a-z0-9.]*(:\d+)?$/

type PerRegistryValues = readonly (readonly [registry: string, value: string])[]

const proxy = declare({
  form: '<url>',
  parse: (given) => (isHttpUrl(given) ? given : want('a URL such as http://proxy:3128')),
})

const registries = declare<readonly string[]>({
  form: '<list>',
  parse: (given, earlier) => {
    const all = splitList(given, earlier)
    return all.every((one) => HOST.test(one)) ? all : want('hosts such as registry.example:5000')
  },
})

/** What the containerd of `init` and `join` reads. */
export const RUNTIME_SETTINGS = grouped('Images:', {
  'sandbox-image': named('<image>')(undefined, "a pod's pause image (default: Keelson's own)"),
  'registry-mirror': byRegistry('url', (registry, url) => {
    const isValid = (registry === '*' || HOST.test(registry)) && isHttpUrl(url)
    return isValid ? url : want('REGISTRY=URL, such as docker.io=https://mirror.example')
  })(
    undefined,
    'try this mirror before the registry; the registry * means all registries; repeatable',
  ),
  'registry-ca': byRegistry('file', (registry, path) => {
    const isValid = HOST.test(registry) && path !== ''
    return isValid ? resolve(path) : want('REGISTRY=FILE, such as registry.example:5000=ca.crt')
  })(undefined, 'the CA of a registry or a mirror; repeatable'),
  'registry-skip-verify': registries(
    undefined,
    'accept any certificate from these registries or mirrors, which lets others pose as them',
  ),
  'registry-auth': file(undefined, "logins for registries and mirrors, as in Docker's config.json"),
  'k3s-images': directory(
    undefined,
    'with --like k3s, import the image archives in this directory at each start ' +
      '(default: /var/lib/rancher/k3s/agent/images)',
  ),
  'https-proxy': proxy(undefined, 'pull images through this proxy (default: $HTTPS_PROXY)'),
  'proxy-bypass': growingList(
    '',
    'hosts, domains and CIDRs that are reached without --https-proxy',
  ),
})

export type ContainerRuntimeSettings = ParsedSettings<typeof RUNTIME_SETTINGS>

function byRegistry(
  noun: string,
  read: (registry: string, value: string) => string,
): DeclareSetting<PerRegistryValues> {
  const pairOf = (given: string): PerRegistryValues[number] => {
    const [, registry = '', value = ''] = /^([^=]*)=(.*)$/.exec(given) ?? []
    return [registry, read(registry, value)]
  }
  return declare<PerRegistryValues>({
    form: `<registry=${noun}>`,
    parse: (given, earlier = []) => [...earlier, pairOf(given)],
    absolute: (given) => pairOf(given).join('='),
  })
}

function isHttpUrl(given: string): boolean {
  return /^https?:\/\/\S+$/.test(given) && URL.canParse(given)
}
