import { readSmall, type ImageArchiveFiles } from './image-archive-files.ts'
import type { VerifiedTarballImage } from './archive-image.ts'
import { algorithmOf, hexOf } from './digest.ts'
import type { ImageBlobTempFile } from './image-blob-temp-file.ts'
import { ImageError } from './image-error.ts'
import {
  buildManifest,
  NAME_ANNOTATION,
  parseManifest,
  REF_ANNOTATION,
  requiredBlobs,
  type OciDescriptor,
} from './manifest.ts'

/** Marks a signature or an attestation of another entry. */
const SUBJECT_ANNOTATION = 'io.containerd.manifest.subject'

/** The images of an OCI layout; none if the archive is not one. */
export async function readOciLayout(
  files: ImageArchiveFiles,
): Promise<readonly VerifiedTarballImage[]> {
  const index = files.find('index.json')
  if (index === undefined || files.find('oci-layout') === undefined) return []
  const byName = new Map<string | undefined, Map<string, OciDescriptor>>()
  for (const entry of parseManifest(await readSmall(index, 'index.json')).children) {
    if (entry.annotations?.[SUBJECT_ANNOTATION] !== undefined) continue
    const name = nameOf(entry)
    byName.set(
      name,
      (byName.get(name) ?? new Map<string, OciDescriptor>()).set(entry.digest, entry),
    )
  }
  const images: VerifiedTarballImage[] = []
  for (const [name, group] of byName) {
    const entries = [...group.values()]
    // The entries of one name are the platforms of one image, if each has its own.
    const platforms = new Set(entries.map(({ platform }) => JSON.stringify(platform)))
    const isOneImage = platforms.size === entries.length && entries.every((one) => one.platform)
    for (const roots of isOneImage ? [entries] : entries.map((entry) => [entry])) {
      images.push({ names: name === undefined ? [] : [name], ...(await readImage(files, roots)) })
    }
  }
  return images
}

function nameOf({ annotations }: OciDescriptor): string | undefined {
  const name = annotations?.[NAME_ANNOTATION] ?? annotations?.[REF_ANNOTATION]
  // Without a colon or a slash it is only a tag.
  return typeof name === 'string' && /[:/]/.test(name) ? name : undefined
}

/** An index may list platforms that the archive lacks, but one of them must be complete. */
async function readImage(
  files: ImageArchiveFiles,
  roots: readonly OciDescriptor[],
): Promise<Omit<VerifiedTarballImage, 'names'>> {
  const content: ImageBlobTempFile[] = []
  const missing: string[] = []
  const take = async (descriptor: OciDescriptor): Promise<ImageBlobTempFile | undefined> => {
    const file = await findBlob(files, descriptor)
    if (file === undefined) missing.push(descriptor.digest)
    else content.push(file)
    return file
  }
  let manifest = roots.length > 1 ? buildManifest({ manifests: roots }) : undefined
  let hasImage = false
  const entries = new Map(roots.map((entry) => [entry.digest, entry]))
  for (const entry of entries.values()) {
    const file = await take(entry)
    if (file === undefined) continue
    const parsed = parseManifest(await readSmall(file, entry.digest), algorithmOf(entry.digest))
    manifest ??= parsed
    for (const child of parsed.children) entries.set(child.digest, child)
    let isComplete = true
    for (const blob of requiredBlobs(parsed)) if (!(await take(blob))) isComplete = false
    // BuildKit lists its attestations as images for the platform unknown/unknown.
    hasImage ||= isComplete && parsed.blobs.length > 0 && entry.platform?.['os'] !== 'unknown'
  }
  if (hasImage && manifest !== undefined) return { manifest, content }
  throw new ImageError('archive', `the archive is incomplete: it lacks ${missing[0] ?? 'an image'}`)
}

async function findBlob(
  files: ImageArchiveFiles,
  { digest, size }: OciDescriptor,
): Promise<ImageBlobTempFile | undefined> {
  const path = `blobs/${algorithmOf(digest)}/${hexOf(digest)}`
  const file = files.find(path)
  await file?.hashLike(digest)
  if (file === undefined || (file.digest === digest && file.size === size)) return file
  const what = file.digest === digest ? 'size' : 'digest'
  throw new ImageError('archive', `the archive is damaged: ${path} does not match its ${what}`)
}
