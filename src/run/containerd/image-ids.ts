// Finds the images of an archive while it streams past, since a pipe cannot be read twice.
import { createHash } from 'node:crypto'
import { Parser } from 'tar'
import { parseRecord } from '../../base/index.ts'
import { MAX_MANIFEST_BYTES } from '../../kube/addons/images/manifest.ts'

/**
 * Passes an archive on unchanged. An image's id is the digest of its configuration, whose last
 * bytes pass only when `onImage` has resolved for that id.
 */
export async function* announcingImages(
  archive: AsyncIterable<Buffer>,
  onImage: (id: string) => Promise<void>,
): AsyncGenerator<Buffer> {
  const parser = new Parser({ filter: (_path, { size }) => size <= MAX_MANIFEST_BYTES })
  const pieces: Uint8Array[] = []
  const filesEndingIn = (chunk: Buffer): readonly Buffer[] => {
    const files: Buffer[] = []
    parser.push(chunk)
    try {
      for (let event = parser.next(); event !== undefined; event = parser.next()) {
        if (event.type === 'body') pieces.push(event.data)
        if (event.type === 'entryEnd') files.push(Buffer.concat(pieces.splice(0)))
      }
    } catch {
      // containerd says what is wrong with a damaged archive.
    }
    return files
  }
  for await (const chunk of archive) {
    for (const config of filesEndingIn(chunk).filter(isImageConfig)) {
      await onImage(`sha256:${createHash('sha256').update(config).digest('hex')}`)
    }
    yield chunk
  }
}

function isImageConfig(file: Buffer): boolean {
  return 'rootfs' in (parseRecord(file.toString()) ?? {})
}
