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
  const files: Buffer[] = []
  const parser = new Parser({
    filter: (_path, { size }) => size <= MAX_MANIFEST_BYTES,
    onReadEntry: (entry) => {
      const chunks: Buffer[] = []
      entry.on('end', () => files.push(Buffer.concat(chunks)))
      entry.on('data', (chunk) => chunks.push(chunk))
    },
  })
  // containerd says what is wrong with a damaged archive.
  parser.on('error', () => undefined)
  for await (const chunk of archive) {
    parser.write(chunk)
    for (const config of files.splice(0).filter(isImageConfig)) {
      await onImage(`sha256:${createHash('sha256').update(config).digest('hex')}`)
    }
    yield chunk
  }
}

function isImageConfig(file: Buffer): boolean {
  return 'rootfs' in (parseRecord(file.toString()) ?? {})
}
