import { existsSync, statSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { errorText } from '../../../base/index.ts'
import type { Container, VolumeMount } from '../../api/generated/core.ts'
import { isWithin } from '../../../os/index.ts'
import type { Device, Mount } from '../cri/generated/messages.ts'
import { StartError } from '../runtime/start-error.ts'
import { makeParents } from './atomic-writer.ts'
import { makeDirectory } from './ownership.ts'
import { bindManagedSubPath } from './managed-sub-path.ts'
import { bindSubPath } from './sub-path.ts'

/** A volume that is set up. */
export interface PreparedPodVolume {
  readonly path: string
  readonly isReadOnly?: boolean
  /** Whether the agent writes its files, and containers only read them. */
  readonly isManaged?: boolean
  /** Whether the runtime gives its files the pod's SELinux label, where SELinux runs. */
  readonly isRelabelled?: boolean
  /** The name of the image that the runtime mounts. Such a volume has no path. */
  readonly image?: string | undefined
  /** Whether the path is a block device. */
  readonly isBlock?: boolean
  /** Rejects if a look inside the volume would hang now. */
  readonly check?: () => Promise<void>
  /** Throws while no container may start with the volume. */
  readonly assertUsable?: () => void
  /** Called when the pod's labels, annotations or spec have changed. */
  readonly refresh?: () => void
}

/** Replaces the references `$(NAME)` to a container's environment. */
export type ExpandEnvReferences = (text: string) => string

const PROPAGATIONS = {
  None: 'PROPAGATION_PRIVATE',
  HostToContainer: 'PROPAGATION_HOST_TO_CONTAINER',
  Bidirectional: 'PROPAGATION_BIDIRECTIONAL',
} as const

/** The mounts of a container. Each subPath is bound to a path of its own below `bindDir`. */
export async function containerMounts(
  container: Container,
  volumeOf: (name: string) => Promise<PreparedPodVolume>,
  expand: ExpandEnvReferences,
  bindDir: string,
): Promise<Mount[]> {
  const mounts: (Mount & ContainerMountPaths)[] = []
  const managed: ContainerMountPaths[] = []
  for (const [index, mount] of (container.volumeMounts ?? []).entries()) {
    const volume = await volumeOf(mount.name)
    const { path, isReadOnly = false, isManaged = false, isRelabelled = false, isBlock } = volume
    if (isBlock) throw wrongMode(mount.name, 'Block', 'volumeMounts')
    const subPath = subPathOf(mount, expand)
    const containerPath = posix.resolve('/', mount.mountPath)
    if (volume.image !== undefined) {
      const image = { image: mount.name, userSpecifiedImage: volume.image }
      mounts.push({ containerPath, hostPath: '', readonly: true, image, imageSubPath: subPath })
      continue
    }
    const hostPath = subPath === '' ? path : join(bindDir, `${index}`)
    if (subPath !== '') {
      const bind = async (): Promise<void> => {
        await volume.check?.()
        await (isManaged ? bindManagedSubPath : bindSubPath)(path, subPath, hostPath)
      }
      await bind().catch((error: unknown) => {
        const what = `volumeMount "${mount.name}" of container "${container.name}"`
        throw configError(`failed to prepare subPath for ${what}: ${errorText(error)}`)
      })
    }
    const readonly = mount.readOnly === true || isReadOnly || isManaged
    const propagation = PROPAGATIONS[mount.mountPropagation ?? 'None']
    const isRecursive = (mount.recursiveReadOnly ?? 'Disabled') !== 'Disabled'
    mounts.push({
      containerPath,
      hostPath,
      readonly,
      propagation,
      selinuxRelabel: isRelabelled,
      ...(isRecursive && { recursiveReadOnly: true }),
    })
    if (isManaged && subPath === '') managed.push({ containerPath, hostPath })
  }
  for (const outer of managed) for (const inner of mounts) makeMountPoint(outer, inner)
  return mounts
}

/** The raw block volumes of a container. */
export function containerDevices(
  { volumeDevices = [] }: Container,
  volumeOf: (name: string) => Promise<PreparedPodVolume>,
): Promise<Device[]> {
  const devices = volumeDevices.map(async ({ name, devicePath: containerPath }) => {
    const { path: hostPath, isReadOnly, isBlock } = await volumeOf(name)
    if (!isBlock) throw wrongMode(name, 'Filesystem', 'volumeDevices')
    return { containerPath, hostPath, permissions: isReadOnly ? 'r' : 'mrw' }
  })
  return Promise.all(devices)
}

/** Why a container's use of a volume cannot be honoured, if so. */
export function refusalOf({ volumeMounts = [] }: Container): string | undefined {
  const mount = volumeMounts.find(({ bindMountOptions = [] }) => bindMountOptions.length > 0)
  return mount && `volume "${mount.name}": bindMountOptions are not supported`
}

/** The part of its volume that a mount shows; '' for all of it. Throws `StartError`. */
export function subPathOf(
  { subPath = '', subPathExpr }: VolumeMount,
  expand: ExpandEnvReferences,
): string {
  const missing = [...(subPathExpr ?? '').matchAll(/\$\$|\$\(([^)]*)\)/g)]
    .filter(([reference, name]) => name && ['', reference].includes(expand(reference)))
    .map(([, name]) => name)
  if (missing.length > 0) throw configError(`missing value for ${missing.join(', ')}`)
  const path = subPathExpr ? expand(subPathExpr) : subPath
  if (posix.isAbsolute(path)) {
    throw configError(`error SubPath \`${path}\` must not be an absolute path`)
  }
  if (path.split('/').includes('..')) {
    throw configError(`unable to provision SubPath \`${path}\`: must not contain '..'`)
  }
  return path
}

interface ContainerMountPaths {
  readonly containerPath: string
  readonly hostPath: string
}

/** The runtime cannot make a mount point inside a volume that it has mounted read-only. */
function makeMountPoint(outer: ContainerMountPaths, inner: ContainerMountPaths): void {
  if (!isWithin(inner.containerPath, outer.containerPath)) return
  const point = join(outer.hostPath, posix.relative(outer.containerPath, inner.containerPath))
  if (existsSync(point)) return
  makeParents(point)
  const isDirectory = statSync(inner.hostPath, { throwIfNoEntry: false })?.isDirectory() ?? true
  if (isDirectory) makeDirectory(point, 0o755)
  else writeFileSync(point, '', { mode: 0 })
}

function wrongMode(name: string, mode: string, list: string): StartError {
  return new StartError(
    'FailedMount',
    `volume ${name} has volumeMode ${mode}, but is specified in ${list}`,
  )
}

function configError(message: string): StartError {
  return new StartError('CreateContainerConfigError', message)
}
