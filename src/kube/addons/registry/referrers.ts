import { MEDIA_TYPES } from '../images/manifest.ts'
import type { ImageStore } from '../images/image-store.ts'
import { checkedDigest, sendJson, type RegistryHttpExchange } from './exchange.ts'
import { RegistryError } from './registry-error.ts'
import type { ParsedRegistryRequestPath } from './route.ts'

/** Lists the manifests of a repository whose `subject` is a digest, such as its signatures. */
export async function listReferrers(
  store: ImageStore,
  { repository, remote, reference }: ParsedRegistryRequestPath,
  { url, response }: RegistryHttpExchange,
): Promise<void> {
  const subject = checkedDigest(reference)
  const roots = (await store.imagesIn(repository)).map(({ digest }) => digest)
  const wanted = url.searchParams.get('artifactType')
  const manifests = []
  let count = 0
  for await (const manifest of store.blobs.manifestsFrom(roots)) {
    if (manifest.subject !== subject) continue
    count++
    const { mediaType, digest, bytes, artifactType, annotations } = manifest
    // Many clients leave the plus of `+json` unescaped, which a query reads as a space.
    if (wanted && artifactType !== wanted.replaceAll(' ', '+')) continue
    manifests.push({ mediaType, digest, size: bytes.length, artifactType, annotations })
  }
  // A mirror cannot know that there are none. After a 404, containerd asks the outside itself.
  if (remote !== undefined && count === 0) {
    throw new RegistryError('MANIFEST_UNKNOWN', `no referrer of ${subject} is in this registry`)
  }
  if (wanted) response.setHeader('oci-filters-applied', 'artifactType')
  const mediaType = MEDIA_TYPES.index
  sendJson(response, 200, { schemaVersion: 2, mediaType, manifests }, mediaType)
}
