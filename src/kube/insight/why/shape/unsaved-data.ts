// Data that a container keeps on no persistent volume, and that is therefore lost with its pod.
import type { Container, Pod } from '../../../api/generated/core.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { volumeOf } from '../fields.ts'
import { variablesOf } from '../inside/clue.ts'
import { isWithin } from '../objects/mounts.ts'
import { usualDataDirectory } from './suspicions.ts'

const DATA_VARIABLE = /(^|_)(DATA|DB|STATE|STORAGE)_?(DIR|DIRECTORY|PATH)$|^PGDATA$/
const DATA_PATH = /[/_-](data|db)$/
const TEMPORARY = /tmp|cache|run|shm/

/** The container's data directory, if it can be identified and is on no persistent volume. */
export function unsavedDirectory(
  pod: Pod,
  container: Container,
  evidence: DiagnosisClusterView,
): string | undefined {
  const { image = '', command, ports, volumeMounts = [] } = container
  const scratch = volumeMounts.filter(({ name }) => volumeOf(pod, name)?.emptyDir)
  const named = scratch.find(
    ({ mountPath }) => DATA_PATH.test(mountPath) && !TEMPORARY.test(mountPath),
  )
  // The image of a database also serves as its client.
  const usual = command && !ports?.length ? undefined : usualDataDirectory(image)
  const [, path = usual] =
    [...variablesOf({ pod, container, evidence })].find(
      ([key, value]) => DATA_VARIABLE.test(key) && value?.startsWith('/'),
    ) ?? []
  const isKept =
    path === undefined ||
    /bitnami/.test(image) ||
    volumeMounts.some(
      (mount) =>
        !scratch.includes(mount) &&
        (isWithin(path, mount.mountPath) || isWithin(mount.mountPath, path)),
    )
  return isKept ? named?.mountPath : path
}
