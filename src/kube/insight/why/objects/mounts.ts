// What a container has mounted at a path.
import { ConfigMap, Secret, type Volume, type VolumeMount } from '../../../api/generated/core.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, type TracedFinding } from '../finding.ts'
import { keysOf, volumeOf } from '../fields.ts'
import type { ContainerUnderDiagnosis } from './origin.ts'

/** A path in a container, with the mount that holds it. */
export interface ContainerPathWithMount {
  readonly path: string
  readonly mount: VolumeMount
  readonly volume: Volume
}

/** The absolute paths in a line of a log. */
export function pathsIn(line: string): readonly string[] {
  return line.replaceAll('file://', '').match(/(?<![\w/.])\/[-\w./+@]*\w/g) ?? []
}

export function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(directory.replace(/\/?$/, '/'))
}

/** The innermost mount that holds a path of the line. */
export function mountIn(
  line: string,
  { pod, container }: Omit<ContainerUnderDiagnosis, 'origin'>,
): ContainerPathWithMount | undefined {
  const { volumeMounts = [] } = container
  for (const mount of volumeMounts.toSorted((a, b) => b.mountPath.length - a.mountPath.length)) {
    const path = pathsIn(line).findLast((one) => isWithin(one, mount.mountPath))
    const volume = volumeOf(pod, mount.name)
    if (path && volume) return { path, mount, volume }
  }
  return undefined
}

/** The field of a volume whose files come from the API, and are therefore read-only. */
export function projectionOf(
  volume: Volume,
): 'configMap' | 'secret' | 'projected' | 'downwardAPI' | undefined {
  return (['configMap', 'secret', 'projected', 'downwardAPI'] as const).find((one) => volume[one])
}

export function volumeText({ name, configMap, secret, hostPath }: Volume): string {
  if (configMap) return `the ConfigMap ${configMap.name}`
  if (secret) return `the Secret ${secret.secretName}`
  return hostPath ? `the hostPath ${hostPath.path}` : `the volume ${name}`
}

/** The files of a ConfigMap or Secret volume. */
export function filesOf(
  { pod }: ContainerUnderDiagnosis,
  { configMap, secret }: Volume,
  evidence: DiagnosisClusterView,
): readonly string[] {
  const at = {
    namespace: pod.metadata.namespace,
    name: configMap?.name ?? secret?.secretName ?? '',
  }
  return (
    (configMap ?? secret)?.items?.map(({ path }) => path) ??
    keysOf(
      evidence.ifAllowed(() => (secret ? evidence.get(Secret, at) : evidence.get(ConfigMap, at))),
    )
  )
}

/** A mount that puts a directory where a file is expected, or the reverse. */
export function wrongFileType(
  subject: ContainerUnderDiagnosis,
  { mount, volume }: ContainerPathWithMount,
  evidence: DiagnosisClusterView,
): TracedFinding {
  const { mountPath, subPath } = mount
  const files = filesOf(subject, volume, evidence)
  const mounts = `The container ${subject.container.name} mounts ${volumeText(volume)}`
  const code = 'MountHidesFile'
  if (subPath && files.includes(subPath)) {
    const message = `${mounts} with the subPath ${subPath}, which is a file, over the directory ${mountPath}.`
    return findingOf(code, message)
  }
  const how = subPath
    ? `with the subPath ${subPath}, which is not a file of the volume`
    : 'without a subPath'
  return findingOf(code, `${mounts} ${how}, so ${mountPath} is a directory.`)
}

/** A volume that covers the directory in which the image has a file. */
export function hiddenFile(
  subject: ContainerUnderDiagnosis,
  { path, mount, volume }: ContainerPathWithMount,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const files = filesOf(subject, volume, evidence)
  if (path === mount.mountPath || files.some((file) => path.endsWith(`/${file}`))) return undefined
  const content = files.length > 0 ? `, which has only ${files.join(', ')},` : ''
  return findingOf(
    'MountHidesFile',
    `The container ${subject.container.name} mounts ${volumeText(volume)}${content} over all of ${mount.mountPath}, which hides the image's files there.`,
  )
}
