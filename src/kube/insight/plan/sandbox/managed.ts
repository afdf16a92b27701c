// What the control planes of cloud providers do, and Keelson's does not.
import { Node, Pod } from '../../../api/generated/core.ts'
import { CSIDriver } from '../../../api/generated/storage.ts'
import { objectsOf, partOf, valueAt } from '../../../api/json.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { asJson } from '../../../api/objects/resource.ts'
import { isExtendedResource } from '../../../api/quota/pod-usage.ts'
import { isWriteOf, type AdmissionPlugin } from '../../../apiserver/admission/plugin.ts'
import { groupResource } from '../../../client/discovery.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import { objectsIn, type PlanClusterObjectsCopy } from '../copy.ts'

const DRIVERS = {
  'kubernetes.io/aws-ebs': 'ebs.csi.aws.com',
  'kubernetes.io/azure-disk': 'disk.csi.azure.com',
  'kubernetes.io/azure-file': 'file.csi.azure.com',
  'kubernetes.io/cinder': 'cinder.csi.openstack.org',
  'kubernetes.io/gce-pd': 'pd.csi.storage.gke.io',
  'kubernetes.io/portworx-volume': 'pxd.portworx.com',
  'kubernetes.io/vsphere-volume': 'csi.vsphere.vmware.com',
}

/** The in-tree provisioners whose claims Kubernetes hands to a CSI driver that the cluster has. */
export function migratedProvisioners({
  parts,
  unread,
}: PlanClusterObjectsCopy): ReadonlyMap<string, string> {
  const installed = objectsIn(parts, CSIDriver).map(({ metadata }) => metadata.name)
  const isUnknown = unread.has(groupResource(CSIDriver))
  return new Map(
    Object.entries(DRIVERS).filter(([, name]) => isUnknown || installed.includes(name)),
  )
}

/** Lets a pod that asks for a resource such as a GPU tolerate the taint of that name. */
export const extendedResourceToleration: AdmissionPlugin = {
  name: 'ExtendedResourceToleration',
  handles: (attributes) => isWriteOf(attributes, '/pods', 'CREATE'),
  async mutate({ object: pod }) {
    const spec = partOf(pod, 'spec')
    const added = untolerated(spec).map((key) => ({
      key,
      operator: 'Exists',
      effect: 'NoSchedule',
    }))
    if (added.length === 0) return pod
    return { ...pod, spec: { ...spec, tolerations: [...objectsOf(spec['tolerations']), ...added] } }
  },
}

/** No API lists the plugins. EKS, GKE and AKS have this one, and elsewhere a pod may show it. */
export function toleratesExtendedResources({ parts }: PlanClusterObjectsCopy): boolean {
  const isManaged = ({ metadata: { labels = {} }, status }: Node): boolean =>
    /-(eks|gke)\b/.test(status.nodeInfo?.kubeletVersion ?? '') ||
    'kubernetes.azure.com/cluster' in labels
  const lacking = new Set(
    parts
      .flatMap(({ objects }) => objects)
      .filter((one) => one.kind === 'ReplicaSet' || one.kind === 'Job')
      .filter(
        (one) => untolerated(valueAt(asJson(one), 'spec.template.spec') as JsonObject).length > 0,
      )
      .map(({ metadata }) => metadata.uid),
  )
  const hasGained = (pod: Pod): boolean =>
    lacking.has(controllerOf(pod)?.uid ?? '') &&
    untolerated(partOf(asJson(pod), 'spec')).length === 0
  return objectsIn(parts, Node).some(isManaged) || objectsIn(parts, Pod).some(hasGained)
}

function untolerated({
  containers,
  initContainers,
  tolerations,
}: JsonObject = {}): readonly string[] {
  const names = [...objectsOf(containers), ...objectsOf(initContainers)]
    .flatMap((one) => Object.keys(partOf(partOf(one, 'resources'), 'limits')))
    .filter(isExtendedResource)
  return [...new Set(names)].filter(
    (name) => !objectsOf(tolerations).some(({ key }) => key === name),
  )
}
