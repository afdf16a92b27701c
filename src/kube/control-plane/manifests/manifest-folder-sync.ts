import { errorText } from '../../../base/index.ts'
import { partOf } from '../../api/json.ts'
import { metadataOf, withMetadata } from '../../api/metadata.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { ApiRefusal } from '../../client/api-client.ts'
import { hasStatus, type KubeClient } from '../../client/kube-client.ts'
import { applyManifest, placeOf, rankOf, resourceFinder } from '../../client/manifests/apply.ts'
import type { ParsedManifest } from '../../client/manifests/parse.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import type { DeclaredManifests } from './folder.ts'
import { containersOf, ManifestInventory, keyOf, type ManifestInventoryEntry } from './inventory.ts'

const FIELD_MANAGER = 'keelson-manifests'
/** Marks an object that is pruned when it leaves the folder. A manifest may set it to `false`. */
const PRUNE = 'keelson.io/prune'
/** They must fit into the inventory. */
const PROBLEMS_MAX = 50
const PROBLEM_LENGTH_MAX = 1000

/** Brings the cluster to one state of a folder. Each method may be called again after a failure. */
export class ManifestFolderSync {
  readonly #deps: Pick<KubeClientDeps, 'client' | 'log' | 'signal'>
  readonly #inventory: ManifestInventory
  readonly #folder: DeclaredManifests
  readonly #applied = new Set<ParsedManifest>()
  #declared = new Map<string, ManifestInventoryEntry>()
  #isComplete = false

  /** `source` names the folder in the cluster, as `host:/srv/manifests`. */
  constructor(
    deps: Pick<KubeClientDeps, 'client' | 'log' | 'signal'>,
    source: string,
    folder: DeclaredManifests,
  ) {
    this.#deps = deps
    this.#inventory = new ManifestInventory(deps.client, source)
    this.#folder = folder
  }

  /** Whether another `apply` could mend a problem, without a change of a file. */
  get hasRefusals(): boolean {
    return this.#applied.size < this.#folder.manifests.length
  }

  /** Applies what is not applied yet, and resolves with all problems. */
  async apply(): Promise<readonly string[]> {
    const { manifests, prunes } = this.#folder
    const stored = await this.#inventory.read()
    const before = prunes ? stored : { declared: [], leaving: [] }
    const problems = [...this.#folder.problems]
    const declared = new Map<string, ManifestInventoryEntry>()
    const record = (): Promise<void> =>
      this.#inventory.write({
        declared: new Map([...before.declared, ...declared]),
        leaving: new Map([...before.leaving].filter(([key]) => !declared.has(key))),
        problems: shortened(problems),
      })
    for (const rank of new Set(manifests.map(rankOf).toSorted((a, b) => a - b))) {
      const ofRank = manifests.filter((one) => rankOf(one) === rank)
      const placed = await this.#place(ofRank, declared, problems)
      // First, so that no crash can leave an object that nothing remembers.
      await record()
      for (const [manifest, entry] of placed) {
        this.#deps.signal.throwIfAborted()
        if (this.#applied.has(manifest)) continue
        await applyManifest(
          this.#deps.client,
          entry.resource,
          marked(manifest, prunes),
          FIELD_MANAGER,
        ).then(
          () => this.#applied.add(manifest),
          (error: unknown) => problems.push(problemOf(manifest, error)),
        )
      }
    }
    await record()
    this.#declared = declared
    this.#isComplete = problems.length === 0
    return shortened(problems)
  }

  /** Deletes what the folder no longer declares, unless the last `apply` had a problem. */
  async prune(): Promise<readonly string[]> {
    if (!this.#isComplete || !this.#folder.prunes) return []
    const { client, log, signal } = this.#deps
    const declared = this.#declared
    const before = await this.#inventory.read()
    const leaving = new Map(
      [...before.leaving, ...before.declared].filter(([key]) => !declared.has(key)),
    )
    // First, so that of two machines that drop an object at once, at least one sees both drops.
    await this.#inventory.write({ declared, leaving, problems: [] })
    const wanted = leaving.size === 0 ? [] : await this.#inventory.declaredByAny()
    const keys = new Set(wanted.map(keyOf))
    const containers = new Set(wanted.flatMap(containersOf))
    const problems: string[] = []
    const ordered = [...leaving].toSorted(([, a], [, b]) => rankOf(b.resource) - rankOf(a.resource))
    for (const [key, entry] of ordered) {
      signal.throwIfAborted()
      if (containers.has(key)) continue
      const {
        resource: { kind },
        namespace,
        name,
      } = entry
      try {
        const outcome = keys.has(key) ? 'left' : await remove(client, entry)
        if (outcome === 'pruned') log.info('pruned an object', { kind, namespace, name })
        // It stays listed, so that its namespace and its definition stay in later rounds too.
        if (outcome === 'protected') for (const one of containersOf(entry)) containers.add(one)
        else leaving.delete(key)
      } catch (error) {
        problems.push(`cannot prune ${kind} ${name}: ${errorText(error)}`)
      }
    }
    await this.#inventory.write({ declared, leaving, problems: shortened(problems) })
    return shortened(problems)
  }

  /** Finds where each manifest goes, and adds that to `declared`. */
  async #place(
    manifests: readonly ParsedManifest[],
    declared: Map<string, ManifestInventoryEntry>,
    problems: string[],
  ): Promise<ReadonlyMap<ParsedManifest, ManifestInventoryEntry>> {
    const resourceOf = resourceFinder(this.#deps.client)
    const placed = new Map<ParsedManifest, ManifestInventoryEntry>()
    for (const manifest of manifests) {
      try {
        const resource = await resourceOf(manifest)
        const entry = { resource, ...placeOf(resource, manifest) }
        if (declared.has(keyOf(entry))) throw new Error('it is declared twice')
        declared.set(keyOf(entry), entry)
        placed.set(manifest, entry)
      } catch (error) {
        problems.push(problemOf(manifest, error))
      }
    }
    return placed
  }
}

/** What `kubectl get` prints of an object's identity would refuse it in any other cluster. */
function marked(manifest: ParsedManifest, prunes: boolean): ParsedManifest {
  const own = partOf(metadataOf(manifest.object), 'annotations')
  const annotations = prunes ? { [PRUNE]: 'true', ...own } : own
  const exported = { uid: undefined, resourceVersion: undefined, managedFields: undefined }
  return { ...manifest, object: withMetadata(manifest.object, { annotations, ...exported }) }
}

/** An object is `left` if it is gone, or if another of its name has replaced it. */
async function remove(
  client: KubeClient,
  entry: ManifestInventoryEntry,
): Promise<'pruned' | 'protected' | 'left'> {
  const object = await client.get(entry.resource, entry)
  const mark = object?.metadata.annotations?.[PRUNE]
  if (object === undefined || mark === undefined || isDeleting(object)) return 'left'
  if (mark !== 'true') return 'protected'
  const preconditions = { uid: object.metadata.uid }
  try {
    await client.delete(entry.resource, entry, { preconditions, propagationPolicy: 'Background' })
  } catch (error) {
    if (!hasStatus(error, 404)) throw error
  }
  return 'pruned'
}

/** The refusal of a Secret may quote its values, which must reach neither log nor inventory. */
function problemOf({ origin, kind, name }: ParsedManifest, error: unknown): string {
  const isSecret = kind === 'Secret' && error instanceof ApiRefusal && error.status !== 404
  const why = isSecret
    ? `${error.code}; kubectl apply --dry-run=server tells why`
    : errorText(error)
  return `${origin}cannot apply ${kind} ${name}: ${why}`
}

function shortened(problems: readonly string[]): readonly string[] {
  const shown = problems.slice(0, PROBLEMS_MAX).map((text) => text.slice(0, PROBLEM_LENGTH_MAX))
  return problems.length > PROBLEMS_MAX
    ? [...shown, `and ${problems.length - PROBLEMS_MAX} more`]
    : shown
}
