import { SnapshotFileReader, EtcdDatabase } from '../../../store/snapshot/index.ts'
import { bytesToLatin1, decodeJson, unlessThrown } from '../../../base/index.ts'
import { SETTINGS } from '../../../kube/api/objects/revocations.ts'
import { ENCRYPTED } from '../../../kube/apiserver/storage/encryption/encryption.ts'
import { RANGES } from '../../layout/published.ts'
import type { ClusterCidrRanges } from '../../layout/ranges.ts'
import { OWN_LABEL, REAL_NODE_PREFIX, SIMULATED_NODE_PREFIX } from '../../layout/node-names.ts'
import type { ClusterSettings } from '../../settings/cluster-values.ts'
import type { BackupContentsSummary } from '../../backups/jobs.ts'

const OBJECTS = '/registry/'
const NODES = `${OBJECTS}minions/`
const RANGES_KEY = `${OBJECTS}configmaps/${RANGES.namespace}/${RANGES.name}`
const SETTINGS_KEY = `${OBJECTS}configmaps/${SETTINGS.namespace}/${SETTINGS.name}`
const CA_KEY = `${OBJECTS}configmaps/kube-system/kube-root-ca.crt`
const KUBEADM_KEY = `${OBJECTS}configmaps/kube-system/kubeadm-config`

/** Checks a snapshot file, and reads what its newest revision has of Kubernetes. */
export async function inspect(path: string): Promise<BackupContentsSummary> {
  const file = await SnapshotFileReader.open(path)
  try {
    await file.sum(true, () => {})
    return contentsOf(new EtcdDatabase(file))
  } finally {
    await file.close()
  }
}

function contentsOf(backup: EtcdDatabase): BackupContentsSummary {
  const encrypted = new Set<string>()
  const nodes = new Set<string>()
  let hasObjects = false
  let hasForeignMark = false
  let ranges: ClusterCidrRanges | undefined
  let ca: string | undefined
  let like: string | undefined
  let revision = 0
  for (const { kv, main } of backup.writes()) {
    revision = main
    const key = bytesToLatin1(kv.key)
    if (!key.startsWith(OBJECTS)) continue
    hasObjects = true
    // A delete has no value, and so leaves both sets.
    const isEncrypted = bytesToLatin1(kv.value.subarray(0, ENCRYPTED.length)) === ENCRYPTED
    encrypted[isEncrypted ? 'add' : 'delete'](key)
    if (key === RANGES_KEY) ranges = rangesIn(kv.value)
    if (key === CA_KEY) ca = dataIn(kv.value)['ca.crt']
    if (key === SETTINGS_KEY) like = likeIn(kv.value)
    if (key === KUBEADM_KEY) hasForeignMark = true
    if (!key.startsWith(NODES)) continue
    if (/k3s(:\/\/|\.io\/)/.test(bytesToLatin1(kv.value))) hasForeignMark = true
    const isOwn = isEncrypted || Buffer.from(kv.value).includes(`"${OWN_LABEL}"`)
    nodes[isOwn ? 'add' : 'delete'](key.slice(NODES.length))
  }
  const highest = (prefix: string): number => {
    const names = [...nodes].filter((name) => name.startsWith(prefix))
    return Math.max(0, ...names.map((name) => Number(name.slice(prefix.length)) || 0))
  }
  return {
    hasObjects,
    hasEncryptedObjects: encrypted.size > 0,
    realNodes: highest(REAL_NODE_PREFIX),
    simulatedNodes: highest(SIMULATED_NODE_PREFIX),
    ranges,
    hasEncryptedRanges: encrypted.has(RANGES_KEY),
    isForeign: hasForeignMark && ranges === undefined && !encrypted.has(RANGES_KEY),
    revision,
    ca,
    like,
  }
}

/** The data of a stored ConfigMap. Empty if it is encrypted or deleted. */
function dataIn(value: Uint8Array): Partial<Record<string, string>> {
  const stored = unlessThrown(() => decodeJson(value) as { readonly data?: Record<string, string> })
  return stored?.data ?? {}
}

function rangesIn(value: Uint8Array): ClusterCidrRanges | undefined {
  const { pods, services } = dataIn(value)
  return pods === undefined || services === undefined ? undefined : { pods, services }
}

/** The settings follow their signature, which does not matter for advice. */
function likeIn(value: Uint8Array): string | undefined {
  const text = dataIn(value)['settings']?.replace(/^\S+ /, '') ?? ''
  return unlessThrown(() => (JSON.parse(text) as ClusterSettings).values['like']) ?? undefined
}
