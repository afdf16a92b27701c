import { sendHttp1 } from '../../../rpc/index.ts'
import { LOADED_ONLY, type ImageReference } from '../../api/objects/image-reference.ts'

const TIMEOUT_MS = 5000

/**
 * The digest of an image that was loaded into the cluster's own registry. Undefined for
 * any other, and while the registry does not answer: a node then goes by the images that it has.
 */
export async function loadedDigest(
  registry: string,
  { host, path, tag, digest }: ImageReference,
): Promise<string | undefined> {
  const url = `${registry}/v2/${path}/manifests/${digest ?? tag}?ns=${encodeURIComponent(host)}`
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const headers = { [LOADED_ONLY]: 'true' }
  const options = { method: 'HEAD', headers, agent: false, signal }
  const response = await sendHttp1(url, options).catch(() => undefined)
  return response?.resume().headers['docker-content-digest']?.toString()
}
