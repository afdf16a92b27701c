// The platforms of images, in OCI's names. Pure.
import type { JsonRecord } from '../../../base/index.ts'

/** Node's names of architectures, where OCI has others. */
const ARCHITECTURES: Partial<Record<string, string>> = {
  x64: 'amd64',
  ia32: '386',
  ppc64: 'ppc64le',
}

/** The 32-bit platforms that containerd also runs on a 64-bit one, in its order of preference. */
const COMPATIBLE: Partial<Record<string, readonly string[]>> = {
  amd64: ['linux/386'],
  arm64: ['linux/arm/v8', 'linux/arm/v7', 'linux/arm/v6', 'linux/arm/v5'],
}

/** OCI's name for one of Node's architectures. */
export function ociArchitecture(arch: string = process.arch): string {
  return ARCHITECTURES[arch] ?? arch
}

/** The platforms whose images run on a machine, its own first. */
export function runnablePlatforms(arch: string = process.arch): readonly [string, ...string[]] {
  const own = ociArchitecture(arch)
  return [`linux/${own}`, ...(COMPATIBLE[own] ?? [])]
}

/**
 * The platform of an image's configuration or of an index's entry, such as `linux/arm/v7`.
 * Undefined if it names none, as for an attestation, whose platform is `unknown/unknown`.
 */
export function platformOf({ os, architecture, variant }: JsonRecord): string | undefined {
  if (!isName(os) || !isName(architecture) || os === 'unknown') return undefined
  if (architecture !== 'arm') return `${os}/${architecture}`
  return `${os}/arm/${isName(variant) ? variant : 'v7'}`
}

function isName(value: unknown): value is string {
  return typeof value === 'string' && /^[\w.-]{1,32}$/.test(value)
}
