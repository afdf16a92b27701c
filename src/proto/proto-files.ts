import { readdirSync } from 'node:fs'
import { join, relative } from 'node:path'
import { packageFile } from '../base/packages/index.ts'

/** The folder of the .proto files. */
export const protoFolder: string = packageFile('proto')

/** The protocols whose codecs are tables. Each has a folder of this name. */
export type TableCodecProtocol = 'cri' | 'csi' | 'devices'

/**
 * Paths of one protocol's .proto files, relative to `protoFolder`. They are sorted,
 * because generated text depends on the order.
 */
export function protoFiles(part: 'store' | TableCodecProtocol = 'store'): readonly string[] {
  return readdirSync(protoFolder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.proto'))
    .map((entry) => relative(protoFolder, join(entry.parentPath, entry.name)))
    .filter((path) => (/^(cri|csi|devices)\//.exec(path)?.[1] ?? 'store') === part)
    .toSorted()
}
