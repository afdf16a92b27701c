import { randomBytes } from 'node:crypto'
import { readdir, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Secret } from '../../kube/api/generated/core.ts'
import { hasStatus } from '../../kube/client/kube-client.ts'
import { makeFolder, replaceFile } from '../../os/index.ts'
import { flagsOf } from '../../base/settings/setting.ts'
import { seal, unseal } from '../certificates/sealing.ts'
import { commandClient, withToken, type DiscoveredApiServer } from '../layout/discovery.ts'
import { FILES } from '../layout/machine-dir.ts'
import type { MachineMemberRecord } from '../layout/machine.ts'

/** What a new member gets from the member that made its token. */
export interface MemberKeyBundle extends Pick<MachineMemberRecord, 'ip' | 'apiAddress'> {
  /** The member's settings, as flags. */
  readonly serverFlags: readonly string[]
  /** The content of the keys directory in base64, by relative path. */
  readonly files: Readonly<Record<string, string>>
}

/** Where the encrypted bundle of a token is. */
export function bundleSecretName(id: string): {
  readonly namespace: string
  readonly name: string
} {
  return { namespace: 'kube-system', name: `keelson-keys-${id}` }
}

/** Reads the bundle of the member in `dir`. */
export async function packBundle(
  dir: string,
  { ip, given, apiAddress }: MachineMemberRecord,
): Promise<MemberKeyBundle> {
  const root = join(dir, FILES.keys)
  const files: Record<string, string> = {}
  for (const path of await readdir(root, { recursive: true })) {
    const file = join(root, path)
    if ((await stat(file)).isFile()) files[path] = await readFile(file, 'base64')
  }
  return { ip, serverFlags: flagsOf(given), apiAddress, files }
}

/** Fetches and decrypts the keys that were stored with a control-plane token. */
export async function fetchBundle(
  invitation: DiscoveredApiServer,
  key: string,
): Promise<MemberKeyBundle> {
  const id = invitation.token.slice(0, 6)
  const secret = await withToken(invitation, (access) =>
    commandClient(access)
      .get(Secret, bundleSecretName(id))
      .catch((error: unknown) => {
        if (!hasStatus(error, 403)) throw error
      }),
  )
  const sealed = secret?.data?.['keys']
  if (sealed !== undefined) return openBundle(sealed, key)
  const advice = 'create one with keelson token create --control-plane'
  throw new Error(`the token ${id} lets a machine join only as a node; ${advice}`)
}

/** Writes the keys directory of a new member. */
export async function unpackBundle(dir: string, { files }: MemberKeyBundle): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    const file = join(dir, FILES.keys, path)
    await makeFolder(dirname(file))
    await replaceFile(file, Buffer.from(content, 'base64'))
  }
}

/** Encrypts a bundle under a new key. `sealed` is in base64, and `key` in hexadecimal. */
export function sealBundle(bundle: MemberKeyBundle): {
  readonly sealed: string
  readonly key: string
} {
  const key = randomBytes(32)
  return { sealed: seal(bundle, key), key: key.toString('hex') }
}

/** Throws if the key is wrong, or if the bundle was changed. */
function openBundle(sealed: string, key: string): MemberKeyBundle {
  try {
    return unseal(sealed, Buffer.from(key, 'hex')) as MemberKeyBundle
  } catch (cause) {
    throw new Error(
      "--certificate-key does not decrypt the cluster's keys; copy the join command again",
      { cause },
    )
  }
}
