// Checks of requests. Each throws the status that CSI prescribes.
import { CsiError } from '../../csi-protocol/driver.ts'
import type { CapacityRange, VolumeCapability } from '../../csi-protocol/generated/messages.ts'
import { isId } from './volume-folder-store.ts'

const DEFAULT_BYTES = 2 ** 30
const MOUNT_FLAGS = ['ro', 'nodev', 'noexec', 'nosuid', 'noatime', 'nodiratime', 'relatime']
/** Kubernetes' sidecars add parameters with this prefix. */
const RESERVED = 'csi.storage.k8s.io/'

type CsiVolumeParameters = Readonly<Record<string, string>>

/** A field that the request must have. */
export function required<Value>(value: Value | undefined, field: string): Value {
  const isEmpty = value === '' || (Array.isArray(value) && value.length === 0)
  if (value !== undefined && !isEmpty) return value
  throw new CsiError('InvalidArgument', `${field} is required`)
}

/** Why a folder on one node cannot serve as one of these, if that is so. */
export function unsupported(capabilities: readonly VolumeCapability[]): string | undefined {
  for (const { mount, accessMode } of capabilities) {
    if (mount === undefined) return 'a volume is a folder, so volumeMode Block is not supported'
    if (mount.fsType) return 'a volume is a folder, so it has no file system type to choose'
    if (accessMode?.mode?.startsWith('SINGLE_NODE') !== true) {
      return (
        'a volume is on one node, so use the access mode ReadWriteOnce or ReadWriteOncePod; ' +
        'to share files between nodes, use an NFS server, ' +
        'by a PersistentVolume of the type nfs or by the CSI driver nfs.csi.k8s.io'
      )
    }
    const flag = mount.mountFlags?.find((one) => !MOUNT_FLAGS.includes(one))
    if (flag !== undefined)
      return `the mount option "${flag}" is not one of ${MOUNT_FLAGS.join(', ')}`
  }
  return undefined
}

/** Whether the parameters of a class ask for a replicated volume. */
export function asksForCopy({
  replicated = 'false',
  ...others
}: CsiVolumeParameters = {}): boolean {
  checkParameters(others)
  if (replicated === 'true' || replicated === 'false') return replicated === 'true'
  throw new CsiError('InvalidArgument', 'the parameter "replicated" must be "true" or "false"')
}

/** The driver ignores no parameter. */
export function checkParameters(parameters: CsiVolumeParameters = {}): void {
  const name = Object.keys(parameters).find((key) => !key.startsWith(RESERVED))
  if (name !== undefined) throw new CsiError('InvalidArgument', `unknown parameter "${name}"`)
}

/** The capacity for a range, which is at least `leastBytes`. */
export function capacityFor(range: CapacityRange = {}, leastBytes = 0): number {
  const { requiredBytes = 0, limitBytes = 0 } = range
  if (requiredBytes < 0 || limitBytes < 0) {
    throw new CsiError('InvalidArgument', 'a capacity cannot be negative')
  }
  const limit = limitBytes || Infinity
  const bytes = Math.max(requiredBytes, leastBytes) || Math.min(DEFAULT_BYTES, limit)
  if (bytes <= limit) return bytes
  throw new CsiError('OutOfRange', `the volume needs ${bytes} bytes, above the limit of ${limit}`)
}

/** One page of entries that are ordered by id. A token names the first id of its page. */
export function pageOf<Entry extends readonly [id: string, facts: unknown]>(
  entries: readonly Entry[],
  request: {
    readonly maxEntries?: number | undefined
    readonly startingToken?: string | undefined
  },
): { readonly page: readonly Entry[]; readonly nextToken: string | undefined } {
  const { maxEntries = 0, startingToken = '' } = request
  const first = startingToken.slice(1)
  if (maxEntries < 0) throw new CsiError('InvalidArgument', 'max_entries cannot be negative')
  if (startingToken !== '' && !(startingToken.startsWith('@') && isId(first))) {
    throw new CsiError('Aborted', 'the starting token is invalid')
  }
  const rest = entries.filter(([id]) => id >= first)
  const size = maxEntries || rest.length
  const next = rest[size]
  return { page: rest.slice(0, size), nextToken: next && `@${next[0]}` }
}
