// The host's ids that stand for the users and groups of a pod with `hostUsers: false`.
import { mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { unlessThrown } from '../../../base/index.ts'
import { textOrEmpty } from '../../../os/index.ts'
import type { IDMapping } from '../cri/generated/messages.ts'

const FILE = 'userns'
/** Each pod gets this many ids, and the host keeps as many. */
const LENGTH = 65_536

/**
 * The pod's range, which no other pod of the node has. The kubelet's file in the pod's directory
 * holds it until that is gone. The calls are synchronous, so that two pods cannot race.
 */
export function idMappingOf(podDir: string): IDMapping {
  const known = storedStart(podDir)
  if (known !== undefined) return { hostId: known, containerId: 0, length: LENGTH }
  mkdirSync(podDir, { recursive: true, mode: 0o750 })
  const podsDir = dirname(podDir)
  const taken = new Set(readdirSync(podsDir).map((uid) => storedStart(join(podsDir, uid))))
  let hostId = LENGTH
  while (taken.has(hostId)) hostId += LENGTH
  const mapping = { hostId, containerId: 0, length: LENGTH }
  const file = join(podDir, FILE)
  const text = JSON.stringify({ uidMappings: [mapping], gidMappings: [mapping] })
  // The pod must have the same range after a power cut.
  writeFileSync(`${file}.new`, text, { flush: true })
  renameSync(`${file}.new`, file)
  return mapping
}

function storedStart(podDir: string): number | undefined {
  const text = textOrEmpty(join(podDir, FILE))
  const stored = unlessThrown(() => JSON.parse(text) as { uidMappings: readonly IDMapping[] })
  return stored?.uidMappings[0]?.hostId
}
