import { isImageTag } from '../../api/objects/image-reference.ts'
import { algorithmOf } from '../images/digest.ts'
import { MANIFEST_TYPES, MAX_MANIFEST_BYTES, parseManifest } from '../images/manifest.ts'
import { nameIn } from '../images/names.ts'
import type { ImageStore } from '../images/image-store.ts'
import { checkedDigest, readBody, sendStatus, type RegistryHttpExchange } from './exchange.ts'
import { RegistryError } from './registry-error.ts'
import type { ParsedRegistryRequestPath } from './route.ts'

/** Stores a manifest or an index, whose parts must be stored already. */
export async function pushManifest(
  store: ImageStore,
  { path, repository, reference }: ParsedRegistryRequestPath,
  exchange: RegistryHttpExchange,
): Promise<void> {
  const bytes = await readBody(exchange.request, MAX_MANIFEST_BYTES)
  if (bytes === undefined) {
    throw new RegistryError(
      'SIZE_INVALID',
      `a manifest has at most ${MAX_MANIFEST_BYTES} bytes`,
      413,
    )
  }
  const manifest = parseManifest(bytes, algorithmOf(reference))
  const { digest, mediaType, subject } = manifest
  const [declared = ''] = (exchange.request.headers['content-type'] ?? '').split(';')
  if (MANIFEST_TYPES.includes(declared) && declared !== mediaType) {
    throw new RegistryError('MANIFEST_INVALID', `the manifest is of the type ${mediaType}`)
  }
  if (reference !== digest && !isImageTag(reference)) {
    throw reference.includes(':')
      ? new RegistryError('DIGEST_INVALID', `the manifest has the digest ${digest}`)
      : new RegistryError('MANIFEST_INVALID', 'invalid tag')
  }
  await store.addImages([{ name: nameIn(repository, reference), manifest }], 'pushed')
  const location = `/v2/${path}/manifests/${digest}`
  if (subject !== undefined) exchange.response.setHeader('oci-subject', subject)
  sendStatus(exchange, 201, { location, 'docker-content-digest': digest })
}

/** Deletes a tag, or a manifest with all its tags in the repository. */
export async function deleteManifest(
  store: ImageStore,
  { repository, reference }: ParsedRegistryRequestPath,
  exchange: RegistryHttpExchange,
): Promise<void> {
  const wanted = nameIn(repository, reference)
  const images = (await store.imagesIn(repository)).filter(
    ({ name, digest }) => name === wanted || digest === reference,
  )
  if (images.length === 0) {
    throw new RegistryError('MANIFEST_UNKNOWN', `${wanted} is not in this registry`)
  }
  if (images.some(({ source }) => source === 'built-in')) {
    throw new RegistryError('DENIED', `${wanted} is built in, and every pod needs it`)
  }
  await store.removeImages(images.map(({ name }) => name))
  sendStatus(exchange, 202)
}

/** Deletes a blob that no image uses. */
export async function deleteBlob(
  store: ImageStore,
  { reference }: ParsedRegistryRequestPath,
  exchange: RegistryHttpExchange,
): Promise<void> {
  if (await store.removeBlob(checkedDigest(reference))) return sendStatus(exchange, 202)
  throw new RegistryError('BLOB_UNKNOWN', `${reference} is not in this registry`)
}
