import { readdirSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The folder of the .proto files, resolved from `dist/src/proto/`. */
export const protoFolder: string = fileURLToPath(new URL('../../../proto', import.meta.url))

/**
 * Paths of the store's, CRI's or CSI's .proto files, relative to `protoFolder`. They are sorted,
 * because generated text depends on the order.
 */
export function protoFiles(part: 'store' | 'cri' | 'csi' = 'store'): readonly string[] {
  return readdirSync(protoFolder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.proto'))
    .map((entry) => relative(protoFolder, join(entry.parentPath, entry.name)))
    .filter((path) => (/^(cri|csi)\//.exec(path)?.[1] ?? 'store') === part)
    .toSorted()
}
