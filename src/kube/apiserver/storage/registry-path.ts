import { builtInKinds, type Kind } from '../../api/kinds.ts'

/**
 * Resources that kube-apiserver stores under another name. Using its paths keeps the data
 * compatible.
 */
const PLACES: Readonly<Record<string, string>> = {
  '/nodes': 'minions',
  '/services': 'services/specs',
  '/endpoints': 'services/endpoints',
  '/replicationcontrollers': 'controllers',
  'networking.k8s.io/ingresses': 'ingress',
  'apiregistration.k8s.io/apiservices': 'apiregistration.k8s.io/apiservices',
  'apiextensions.k8s.io/customresourcedefinitions':
    'apiextensions.k8s.io/customresourcedefinitions',
}

/** The key prefix of a resource, which is the same for all its versions. */
export function resourcePath(root: string, { group, plural }: Kind, isBuiltIn: boolean): string {
  const place = PLACES[`${group}/${plural}`] ?? (isBuiltIn ? plural : `${group}/${plural}`)
  return `${root}${place}/`
}

/** The storage path for a name in `--etcd-servers-overrides`: `apps/deployments`, `/events`. */
export function homeOf(resource: string): string {
  const [group = '', plural = ''] = resource.split('/')
  const kind = builtInKinds().find((one) => one.group === group && one.plural === plural)
  return kind === undefined ? `${group}/${plural}/` : resourcePath('', kind, true)
}

/** The rest of an object's key: `namespace/name`, or only the name. */
export function objectPath(namespace: string, name: string): string {
  return namespace === '' ? name : `${namespace}/${name}`
}
