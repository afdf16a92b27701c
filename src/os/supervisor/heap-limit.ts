import { totalmem } from 'node:os'

const MIB = 1024 * 1024
/** The rest is for the member, and for the cached objects' texts, which lie outside the heap. */
const HEAP_SHARE = 1 / 2
/**
 * Each half of the young generation. The objects of a hundred writes in flight survive its
 * collections: with 16 MiB those took 10 % of a busy control plane's time, and with 64 MiB 5 %.
 */
const YOUNG = { share: 1 / 128, mibMax: 64 }

/** The memory that this process and its children may use: the container's, or the machine's. */
export function memoryLimitBytes(): number {
  // Without a limit, Node reports 0, undefined or 2^64, depending on its version.
  return Math.min(process.constrainedMemory() || Infinity, totalmem())
}

/**
 * Node's flags that size the control plane's heap. V8's own limit stops at 4 GB however large the
 * container is. A size in `NODE_OPTIONS` is the operator's choice, and stays.
 */
export function heapFlags(limitBytes: number, nodeOptions = ''): readonly string[] {
  if (/--max[-_](old[-_]space|heap)[-_]size/.test(nodeOptions)) return []
  const limitMib = limitBytes / MIB
  const old = `--max-old-space-size=${Math.floor(limitMib * HEAP_SHARE)}`
  const young = `--max-semi-space-size=${Math.min(Math.ceil(limitMib * YOUNG.share), YOUNG.mibMax)}`
  return /--max[-_]semi[-_]space[-_]size/.test(nodeOptions) ? [old] : [old, young]
}
