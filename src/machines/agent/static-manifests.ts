// Reads the static pods of `--pod-manifest-path`, and follows the changes of its files.
import { createHash } from 'node:crypto'
import { watch } from 'node:fs'
import { mkdir, readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { assert, errorText } from '../../base/index.ts'
import { readYaml } from '../../base/yaml/index.ts'
import { canonicalObject } from '../../kube/api/canonical.ts'
import { withDefaults } from '../../kube/api/defaults.ts'
import type { Pod } from '../../kube/api/generated/core.ts'
import { isObject, partOf, textIn } from '../../kube/api/json.ts'
import { builtInKinds } from '../../kube/api/kinds.ts'
import { CONFIG_HASH, CONFIG_SOURCE, CRITICAL_PRIORITY } from '../../kube/api/objects/pods.ts'
import { keyOf } from '../../kube/api/objects/resource.ts'
import { referencedResource } from '../../kube/apiserver/admission/node-restriction/pods.ts'
import { newPod } from '../../kube/apiserver/registry/new-pod.ts'
import { validate } from '../../kube/apiserver/validation/validate.ts'
import type { KubeClientDeps } from '../../kube/client/deps.ts'
import { syncOnDemand } from '../../kube/network/sync-on-demand.ts'
import type { JsonValue } from '../../proto/index.ts'

const FILE_BYTES_MAX = 2 ** 20
/** An editor may need several steps to save a file. */
const SETTLE_MS = 200
/** As in the kubelet. No event tells of a replaced directory, or of a link's target. */
const REREAD_MS = 20_000

/** The pod of a manifest, named `NAME-NODE`. Throws an error that names what is wrong. */
export function staticPodOf(document: JsonValue, nodeName: string, time: string): Pod {
  if (!isObject(document) || document['apiVersion'] !== 'v1' || document['kind'] !== 'Pod') {
    throw new Error('it is not a v1 Pod')
  }
  const kind = builtInKinds().find((one) => one.apiVersion === 'v1' && one.kind === 'Pod')
  assert(kind !== undefined, 'Pod is a built-in kind')
  const unknown = (path: string): never => {
    throw new Error(`unknown field "${path}"`)
  }
  const given = canonicalObject(kind.schema(), document, { unknown })
  const own = partOf(given, 'metadata')
  if (textIn(own, 'name') === '') throw new Error('it has no metadata.name')
  // A hash of the text as it was given, so that a release with new defaults restarts no pod.
  const uid = createHash('sha256')
    .update(JSON.stringify([nodeName, document]))
    .digest('hex')
    .slice(0, 32)
  const metadata = {
    name: `${textIn(own, 'name')}-${nodeName}`,
    namespace: textIn(own, 'namespace') || 'default',
    uid,
    creationTimestamp: time,
    labels: partOf(own, 'labels'),
    annotations: {
      ...partOf(own, 'annotations'),
      [CONFIG_SOURCE]: 'file',
      [CONFIG_HASH]: uid,
    },
  }
  const spec = { ...partOf(given, 'spec'), nodeName }
  const complete = withDefaults(
    kind.schema(),
    newPod(withDefaults(kind.schema(), { ...given, metadata, spec })),
  )
  const object = canonicalObject(kind.schema(), complete)
  const problems = validate(kind, object, undefined).map((one) => `${one.field}: ${one.message}`)
  if (problems.length > 0) throw new Error(problems.join('; '))
  const pod = object as unknown as Pod
  const referenced = referencedResource(pod)
  if (referenced !== undefined) throw new Error(`a static pod cannot refer to ${referenced}`)
  // No taint and no shortage may end it, since nothing would start it elsewhere.
  const tolerations = [
    ...(pod.spec.tolerations ?? []),
    { operator: 'Exists', effect: 'NoExecute' } as const,
  ]
  return { ...pod, spec: { ...pod.spec, tolerations, priority: CRITICAL_PRIORITY } }
}

/** Reports the directory's pods now, and after each change until the signal aborts. */
export async function followStaticPods(
  deps: Omit<KubeClientDeps, 'client'>,
  { dir, nodeName }: { readonly dir: string; readonly nodeName: string },
  declare: (pods: readonly Pod[]) => void,
): Promise<void> {
  const { clock, log, signal } = deps
  let known = new Map<string, ParsedStaticManifest>()
  const read = async (): Promise<void> => {
    const next = new Map<string, ParsedStaticManifest>()
    const pods = new Map<string, Pod>()
    for (const name of (await readdir(dir)).filter((one) => !one.startsWith('.')).toSorted()) {
      const file = join(dir, name)
      const before = known.get(name)
      // A file that has become invalid keeps its last pod.
      let { pod } = before ?? {}
      let problem: string | undefined
      try {
        pod = await readManifest(file, nodeName, new Date(clock.wallTime()).toISOString())
      } catch (error) {
        problem = errorText(error)
      }
      if (pod !== undefined && pods.has(keyOf(pod.metadata)))
        problem = 'an earlier file has a pod of this name'
      else if (pod !== undefined) pods.set(keyOf(pod.metadata), pod)
      if (problem !== undefined && problem !== before?.problem) {
        log.warn('cannot use the manifest of a static pod', { file, error: problem })
      }
      next.set(name, { pod, problem })
    }
    known = next
    declare([...pods.values()])
  }
  await mkdir(dir, { recursive: true, mode: 0o700 })
  const requestRead = syncOnDemand(deps, 'the static pods', read)
  let timer = clock.after(REREAD_MS, () => readIn(0))
  const readIn = (delayMs: number): void => {
    timer.cancel()
    timer = clock.after(delayMs, () => {
      requestRead()
      readIn(REREAD_MS)
    })
  }
  signal.addEventListener('abort', () => timer.cancel())
  await read()
  watch(dir, { signal }, () => readIn(SETTLE_MS)).on('error', () => readIn(0))
}

interface ParsedStaticManifest {
  readonly pod: Pod | undefined
  readonly problem: string | undefined
}

async function readManifest(file: string, nodeName: string, time: string): Promise<Pod> {
  const stats = await stat(file)
  if (!stats.isFile()) throw new Error('it is not a file')
  if (stats.size > FILE_BYTES_MAX) throw new Error('it is larger than 1 MiB')
  return staticPodOf(readYaml(await readFile(file)) as JsonValue, nodeName, time)
}
