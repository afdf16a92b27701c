// What manifests that were written for k3s expect, and an ordinary cluster lacks.
import { dirname } from 'node:path/posix'
import { HelmChart } from '../../../addons/helm/resources.ts'
import { Node, type Pod } from '../../../api/generated/core.ts'
import { StorageClass } from '../../../api/generated/storage.ts'
import { MEMBER_LABEL } from '../../../api/objects/credentials/machines.ts'
import { LOCAL_DRIVER } from '../../../api/objects/local-volumes.ts'
import { K3S_SOCKET, LOCAL_PATH, RUNTIME_SOCKETS, TRAEFIK_CHART } from '../../../api/objects/k3s.ts'
import { create, kubectl, noting } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { changeSpec, originOf, type PodOwningWorkload } from '../objects/origin.ts'

const ROLE = /^node-role\.kubernetes\.io\/(control-plane|master|etcd)$/

/** A label of a `nodeSelector` that no node has, if it is one that k3s gives to its servers. */
export function roleFinding(
  [key, value]: readonly [string, string],
  origin: PodOwningWorkload,
  nodes: readonly Node[],
): TracedFinding | undefined {
  if (!ROLE.test(key) || value !== 'true') return undefined
  const actual = nodes
    .map(({ metadata }) => metadata.labels?.[MEMBER_LABEL])
    .find((one) => one !== undefined)
  const nodeSelector = { [key]: null, ...(actual !== undefined && { [MEMBER_LABEL]: actual }) }
  const change =
    actual === undefined
      ? 'No node has a role, so remove that label from the nodeSelector'
      : `Select ${MEMBER_LABEL}="${actual}" instead`
  return findingOf(
    'RoleLabelDiffers',
    `No node matches the nodeSelector ${key}=true, a label that k3s gives to its servers.`,
    {
      fix: fixOf('selectRoleLabel', changeSpec(origin, { nodeSelector })),
      remedy: `${change}, or use a cluster with --like k3s.`,
      look: kubectl(undefined, 'get', 'nodes', '--show-labels'),
    },
  )
}

/** A hostPath at k3s's socket, on a node of Keelson whose socket is not there. */
export function socketFinding(pod: Pod, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const { volumes = [], nodeName = '' } = pod.spec
  const pathOf = ({ hostPath }: (typeof volumes)[number]): string | undefined =>
    hostPath?.path.replace(/^\/var(?=\/run\/)|\/+$/g, '')
  const volume = volumes.find((one) =>
    [K3S_SOCKET, dirname(K3S_SOCKET)].includes(pathOf(one) ?? ''),
  )
  if (volume === undefined) return undefined
  const { annotations = {} } = evidence.get(Node, { name: nodeName })?.metadata ?? {}
  const paths = annotations[RUNTIME_SOCKETS]?.split(',') ?? []
  const [socket] = paths
  if (socket === undefined || paths.includes(K3S_SOCKET)) return undefined
  const path = pathOf(volume) === K3S_SOCKET ? socket : dirname(socket)
  return findingOf(
    'RuntimeSocketElsewhere',
    `The pod mounts ${volume.hostPath?.path}, where k3s has containerd's socket, but on the node ${nodeName} that socket is ${socket}.`,
    {
      fix: fixOf(
        'mountRuntimeSocket',
        noting(
          changeSpec(originOf(pod, evidence), {
            volumes: [{ name: volume.name, hostPath: { path } }],
          }),
          "With containerd's socket, the pod has full control of its node.",
        ),
      ),
      remedy: `Mount ${path} instead, or use a cluster with --like k3s.`,
    },
  )
}

/** The way to the class `local-path`, where Keelson's local volumes can serve it. */
export function localPathFix(
  name: string,
  classes: readonly StorageClass[],
): Pick<TracedFinding, 'fix' | 'remedy'> | undefined {
  const model = classes.find((one) => one.provisioner === LOCAL_DRIVER && !one.parameters)
  if (name !== LOCAL_PATH || model === undefined) return undefined
  const { provisioner, reclaimPolicy, volumeBindingMode, allowVolumeExpansion } = model
  const { apiVersion, kind } = StorageClass
  const fields = { provisioner, reclaimPolicy, volumeBindingMode, allowVolumeExpansion }
  return {
    fix: fixOf(
      'createLocalPathClass',
      create(undefined, { apiVersion, kind, metadata: { name }, ...fields }),
    ),
    remedy: `k3s brings that class. Create it as a copy of the class ${model.metadata.name}, or use a cluster with --like k3s.`,
  }
}

/** What to do without the IngressClass `traefik`. `other` is a class that the cluster has. */
export function traefikAdvice(
  name: string | undefined,
  other: string | undefined,
  evidence: DiagnosisClusterView,
): Pick<TracedFinding, 'remedy'> | undefined {
  if (name !== undefined && name !== TRAEFIK_CHART.name) return undefined
  if (evidence.ifAllowed(() => evidence.get(HelmChart, TRAEFIK_CHART)) !== undefined) {
    return {
      remedy: `The HelmChart kube-system/traefik has not installed its class yet. See keelson why -n kube-system helmchart/traefik.`,
    }
  }
  if (name === undefined) return undefined
  const change = other === undefined ? '' : `set ingressClassName to ${other}, `
  return {
    remedy: `k3s brings that class. Here, ${change}install Traefik, or use a cluster with --like k3s.`,
  }
}
