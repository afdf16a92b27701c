import { builtInKinds, type Kind } from '../../api/kinds.ts'

/** Where Kubernetes keeps resources whose place is not their name: each finds the other's so. */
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

/** The keys of all objects of a resource begin with this, in whatever version they are served. */
export function resourcePath(root: string, { group, plural }: Kind, isBuiltIn: boolean): string {
  const place = PLACES[`${group}/${plural}`] ?? (isBuiltIn ? plural : `${group}/${plural}`)
  return `${root}${place}/`
}

/** The same for what `--etcd-servers-overrides` names, as `apps/deployments` or `/events`. */
export function homeOf(resource: string): string {
  const [group = '', plural = ''] = resource.split('/')
  const kind = builtInKinds().find((one) => one.group === group && one.plural === plural)
  return kind === undefined ? `${group}/${plural}/` : resourcePath('', kind, true)
}

/** What follows it: `namespace/name`, or the name alone. */
export function objectPath(namespace: string, name: string): string {
  return namespace === '' ? name : `${namespace}/${name}`
}
