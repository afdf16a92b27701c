// Weighs this process's live objects. The simulator keeps its disks and its bucket in memory, and
// they fill and empty by tens of megabytes, which would hide a leak in the members.
import { json } from 'node:stream/consumers'
import { getHeapSnapshot } from 'node:v8'

/** The classes that hold the contents of the disks and of the bucket. */
const STORAGE_CLASSES = new Set([
  'MemoryDiskStoreContents',
  'MemoryFolder',
  'SimBackups',
  'MemoryBucket',
])

export interface MemoryUse {
  /** The members, the clients and the simulator, without compiled code. */
  readonly programBytes: number
  /** What only the disks and the bucket hold. */
  readonly storageBytes: number
}

/** V8's format: each node and each edge is a row of numbers in one flat list. */
interface HeapSnapshot {
  readonly snapshot: {
    readonly meta: {
      readonly node_fields: readonly string[]
      readonly node_types: readonly [readonly string[]]
      readonly edge_fields: readonly string[]
      readonly edge_types: readonly [readonly string[]]
    }
  }
  readonly nodes: readonly number[]
  readonly edges: readonly number[]
  readonly strings: readonly string[]
}

interface HeapObject {
  readonly isCode: boolean
  readonly isStorage: boolean
  readonly bytes: number
  /** The positions of the objects that it keeps alive. */
  readonly targets: readonly number[]
}

export async function measureMemory(): Promise<MemoryUse> {
  const objects = objectsOf((await json(getHeapSnapshot())) as HeapSnapshot)
  const programBytes = reachableBytes(objects, ({ isStorage }) => !isStorage)
  return { programBytes, storageBytes: reachableBytes(objects, () => true) - programBytes }
}

/** The compiler goes on adding code for as long as rare paths get hot, so code does not count. */
function reachableBytes(
  objects: readonly HeapObject[],
  isEntered: (object: HeapObject) => boolean,
): number {
  let bytes = 0
  const reached = new Set([0])
  for (const position of reached) {
    const object = objects[position]
    if (object === undefined || !isEntered(object)) continue
    if (!object.isCode) bytes += object.bytes
    for (const target of object.targets) reached.add(target)
  }
  return bytes
}

function objectsOf({ snapshot: { meta }, nodes, edges, strings }: HeapSnapshot): HeapObject[] {
  const nodeWidth = meta.node_fields.length
  const edgeWidth = meta.edge_fields.length
  const nodeField = (node: number, name: string): number =>
    nodes[node * nodeWidth + meta.node_fields.indexOf(name)] ?? 0
  const edgeField = (edge: number, name: string): number =>
    edges[edge * edgeWidth + meta.edge_fields.indexOf(name)] ?? 0
  // The edges of each node follow those of the node before.
  let edge = 0
  return Array.from({ length: nodes.length / nodeWidth }, (_, node) => {
    const targets: number[] = []
    for (const end = edge + nodeField(node, 'edge_count'); edge < end; edge++) {
      const isWeak = meta.edge_types[0][edgeField(edge, 'type')] === 'weak'
      if (!isWeak) targets.push(edgeField(edge, 'to_node') / nodeWidth)
    }
    const type = meta.node_types[0][nodeField(node, 'type')]
    const name = strings[nodeField(node, 'name')] ?? ''
    return {
      isCode: type === 'code',
      isStorage: type === 'object' && STORAGE_CLASSES.has(name),
      bytes: nodeField(node, 'self_size'),
      targets,
    }
  })
}
