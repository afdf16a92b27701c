import { stampsOf, type EtcdDatabase } from '../../../../store/snapshot/index.ts'
import { bytesToLatin1, unlessThrown } from '../../../../base/index.ts'
import { KeyValue } from '../../../../client/index.ts'
import { Lease } from '../../../api/generated/coordination.ts'
import { ConfigMap, PersistentVolumeClaim, Secret } from '../../../api/generated/core.ts'
import { lastRenewal, MARK_NAMESPACE } from '../../../api/history/index.ts'
import type {
  RevisionTimeMark,
  ObjectHistorySource,
  PastObjectList,
  ObjectHistoryScope,
} from '../../../api/history/index.ts'
import { builtInKinds, groupVersion } from '../../../api/kinds.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import type { KubeObject, ObjectName, Resource } from '../../../api/objects/resource.ts'
import {
  DecryptionError,
  EncryptionAtRest,
} from '../../../apiserver/storage/encryption/encryption.ts'
import type { EncryptionRule } from '../../../apiserver/storage/encryption/encryption.ts'
import { homeOf } from '../../../apiserver/storage/registry-path.ts'
import { storedObject } from '../../../apiserver/storage/stored-value.ts'
import { groupResource } from '../../../client/discovery.ts'
import { NoPastError } from '../api-history-source.ts'
import { typeOf } from '../declared.ts'

const ROOT = '/registry/'
const DEFINITIONS = 'apiextensions.k8s.io/customresourcedefinitions/'

/** A write of a key; a deletion has no `kv`. */
interface BackupHistoryWrite {
  readonly revision: number
  readonly kv: KeyValue | undefined
}

/** The history in a backup of the store. It is read without a check of rights. */
export class BackupHistorySource implements ObjectHistorySource {
  readonly #encryption: EncryptionAtRest
  readonly #compacted: number
  /** By the key below the root, in order. */
  readonly #writes = new Map<string, BackupHistoryWrite[]>()
  readonly #stamps: ReturnType<typeof stampsOf>
  /** The renewals of Leases, which date the revisions that have no stamp. */
  readonly #marks: RevisionTimeMark[] = []
  /** Such as `yaks.zoo.test`. */
  readonly #defined = new Set<string>()
  #latest = 0

  /**
   * Keeps in memory only claims, definitions, the Secrets and ConfigMaps that the target may own,
   * and the objects whose name or namespace is the target's name.
   */
  constructor(
    backup: EtcdDatabase,
    { namespace, name }: ObjectName,
    rules?: readonly EncryptionRule[],
  ) {
    this.#encryption = new EncryptionAtRest(ROOT, rules)
    this.#compacted = backup.compactRevision()
    this.#stamps = stampsOf(backup.stampRuns())
    const leases = `${homeIn(Lease)}${MARK_NAMESPACE}/`
    const claims = homeIn(PersistentVolumeClaim)
    const owned = [Secret, ConfigMap].map((resource) => `${homeIn(resource)}${namespace ?? name}/`)
    for (const { main: revision, isDelete, kv } of backup.writes()) {
      this.#latest = revision
      const key = bytesToLatin1(kv.key)
      if (!key.startsWith(ROOT)) continue
      const path = key.slice(ROOT.length)
      const isDefinition = path.startsWith(DEFINITIONS)
      if (isDefinition) this.#defined.add(path.slice(DEFINITIONS.length))
      if (path.startsWith(leases) && !isDelete) this.#noteRenewal(path, new KeyValue(kv))
      const isNamed = path.split('/').slice(-2).includes(name)
      const mayBeOwned = path.startsWith(claims) || owned.some((home) => path.startsWith(home))
      if (!isNamed && !isDefinition && !mayBeOwned) continue
      // A view would keep the whole page of the file.
      const copy = { ...kv, key: new Uint8Array(), value: Uint8Array.from(kv.value) }
      const writes = this.#writes.getOrInsert(path, [])
      writes.push({ revision, kv: isDelete ? undefined : new KeyValue(copy) })
    }
  }

  async list<Type extends KubeObject>(
    resource: Resource<Type>,
    { namespace, name }: ObjectHistoryScope,
    revision = this.#latest,
  ): Promise<PastObjectList<Type> | undefined> {
    if (revision < this.#compacted) return undefined
    // The objects of an aggregated API are stored elsewhere, and would seem not to have existed.
    const isBuiltIn = builtInKinds().some((kind) => typeOf(kind) === typeOf(resource))
    if (!isBuiltIn && !this.#defined.has(groupResource(resource))) {
      throw new NoPastError('notKept', 'the backup does not hold this kind')
    }
    const place = homeIn(resource) + keyOf({ namespace, name: name ?? '' })
    const items = [...this.#writes].flatMap(([path, writes]) => {
      if (name === undefined ? !path.startsWith(place) : path !== place) return []
      const kv = writes.findLast((write) => write.revision <= revision)?.kv
      return kv === undefined ? [] : [this.#read(path, kv) as Type]
    })
    return { revision, items }
  }

  async mark(revision = this.#latest): Promise<RevisionTimeMark | undefined> {
    if (revision < this.#compacted) return undefined
    const run = this.#stamps.runOf(revision)
    if (run !== undefined && !run.isUpperBound) return { revision, time: run.time }
    return this.#marks.findLast((mark) => mark.revision <= revision)
  }

  async deletions(resource: Resource, name: ObjectName): Promise<readonly number[]> {
    const writes = this.#writes.get(homeIn(resource) + keyOf(name)) ?? []
    return writes.filter(({ kv }) => kv === undefined).map(({ revision }) => revision)
  }

  #noteRenewal(path: string, kv: KeyValue): void {
    const mark = unlessThrown(() => lastRenewal([this.#read(path, kv) as Lease]))
    if (mark && mark.time > (this.#marks.at(-1)?.time ?? 0)) this.#marks.push(mark)
  }

  #read(path: string, kv: KeyValue): KubeObject {
    try {
      return storedObject(path, kv, this.#encryption).read() as unknown as KubeObject
    } catch (error) {
      if (!(error instanceof DecryptionError)) throw error
      const advice = 'pass the --encryption-provider-config that has its key'
      throw new NoPastError('encrypted', `the backup has this kind encrypted; ${advice}`)
    }
  }
}

function homeIn({ apiVersion, plural }: Resource): string {
  return homeOf(`${groupVersion(apiVersion).group}/${plural}`)
}
