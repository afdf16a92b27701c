import { Metadata } from '@grpc/grpc-js'

/**
 * Converts metadata to strings, `-bin` values to base64. Node has already joined repeated names.
 */
export function plainMetadata(metadata: Metadata): ReadonlyMap<string, string> {
  const plain = new Map<string, string>()
  for (const [name, value] of Object.entries(metadata.getMap())) {
    plain.set(name, typeof value === 'string' ? value : value.toString('base64'))
  }
  return plain
}

/** The inverse of {@link plainMetadata}. Throws for an invalid header name or value. */
export function libraryMetadata(plain: ReadonlyMap<string, string>): Metadata {
  const metadata = new Metadata()
  for (const [name, value] of plain) {
    metadata.set(name, name.endsWith('-bin') ? Buffer.from(value, 'base64') : value)
  }
  return metadata
}
