import type { PodTemplateSpec } from '../../../kube/api/generated/core.ts'
import type { Draft, KubeObject } from '../../../kube/api/objects/resource.ts'

const OMITTED = new Set([
  'apiVersion',
  'containerStatuses',
  'dnsPolicy',
  'enableServiceLinks',
  'env',
  'hostIPs',
  'imagePullPolicy',
  'nodeInfo',
  'podIPs',
  'preemptionPolicy',
  'qosClass',
  'schedulerName',
  'securityContext',
  'selector',
  'serviceAccount',
  'serviceAccountName',
  'terminationMessagePath',
  'terminationMessagePolicy',
  'tolerations',
  'volumeMounts',
  'volumes',
])

/** An object on one line, without the bulky fields that rarely explain a violation. */
export function showObject({ kind, metadata, ...rest }: KubeObject): string {
  const { name, generation, deletionTimestamp, finalizers, ownerReferences } = metadata
  const owners = ownerReferences?.map((owner) => `${owner.kind} ${owner.name}`)
  const fields = { generation, deletionTimestamp, finalizers, owners, ...rest }
  const text = JSON.stringify(fields, (key, value: unknown) => {
    if (key === 'conditions' && Array.isArray(value)) return value.map(showCondition).join(' ')
    if (key === 'template') return (value as Draft<PodTemplateSpec>).spec?.containers?.[0]?.image
    return OMITTED.has(key) ? undefined : value
  })
  return `${kind} ${name} ${text}`
}

function showCondition({ type, status, reason }: Readonly<Record<string, string>>): string {
  return `${type}=${status}${reason === undefined ? '' : `(${reason})`}`
}
