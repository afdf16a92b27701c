// Writes files in restic's format whose content restic itself would never write.
import { createCipheriv, createHash, randomBytes } from 'node:crypto'
import type { ResticRepositoryAccess } from '../../../src/kube/addons/local-volumes/backups/orders.ts'
import { restic } from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import { folderIn, folderOf } from '../../../src/machines/backups/repository/repository-files.ts'

/** An entry of a tree, with restic's fields. A folder has `children` in place of `subtree`. */
export interface TreeNode {
  readonly name: string
  readonly type: string
  readonly children?: readonly TreeNode[]
  readonly [field: string]: unknown
}

interface Blob {
  readonly id: string
  readonly type: 'data' | 'tree'
  readonly bytes: Buffer
}

export const hashOf = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex')
const json = (value: object): Buffer => Buffer.from(JSON.stringify(value))
const little = (bytes: Buffer): bigint =>
  BigInt(`0x${Buffer.from(bytes).reverse().toString('hex')}`)

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32LE(value)
  return bytes
}

function poly1305(r: Buffer, s: Buffer, message: Buffer): Buffer {
  const factor = little(r) & 0x0ffffffc0ffffffc0ffffffc0fffffffn
  let sum = 0n
  for (let at = 0; at < message.length; at += 16) {
    const block = little(Buffer.concat([message.subarray(at, at + 16), Buffer.of(1)]))
    sum = ((sum + block) * factor) % (2n ** 130n - 5n)
  }
  const tag = BigInt.asUintN(128, sum + little(s))
  return Buffer.from(tag.toString(16).padStart(32, '0'), 'hex').reverse()
}

/** Adds to a repository in a folder what a job with the right to append could add. */
export async function falseFiles(repository: ResticRepositoryAccess): Promise<{
  pack(blobs: readonly Blob[]): Promise<string>
  snapshot(top: readonly TreeNode[]): Promise<string>
}> {
  const { encrypt, mac } = JSON.parse(await restic(repository, ['cat', 'masterkey', '--no-lock']))
  const key = (text: string): Buffer => Buffer.from(text, 'base64')
  const seal = (plain: Buffer): Buffer => {
    const nonce = randomBytes(16)
    const body = createCipheriv('aes-256-ctr', key(encrypt), nonce).update(plain)
    const mask = createCipheriv('aes-128-ecb', key(mac.k), null).update(nonce)
    return Buffer.concat([nonce, body, poly1305(key(mac.r), mask, body)])
  }
  const put = async (type: string, bytes: Buffer): Promise<string> => {
    const id = hashOf(bytes)
    await folderIn(repository, folderOf(type, id)).write(id, [bytes])
    return id
  }
  const pack = async (given: readonly Blob[]): Promise<string> => {
    let end = 0
    const blobs = given.map(({ id, type, bytes }) => {
      const length = bytes.length + 32
      return { id, type, length, offset: (end += length) - length }
    })
    const entries = blobs.flatMap(({ id, type, length }) => {
      return [Buffer.of(Number(type === 'tree')), uint32(length), Buffer.from(id, 'hex')]
    })
    const header = seal(Buffer.concat(entries))
    const parts = [...given.map(({ bytes }) => seal(bytes)), header, uint32(header.length)]
    const id = await put('data', Buffer.concat(parts))
    await put('index', seal(json({ packs: [{ id, blobs }] })))
    return id
  }
  const snapshot = async (top: readonly TreeNode[]): Promise<string> => {
    const trees: Blob[] = []
    const time = new Date().toISOString()
    const addTree = (all: readonly TreeNode[]): string => {
      const nodes = all.map(({ children, ...node }) => {
        const subtree = children && addTree(children)
        return { mode: 0o700, mtime: time, atime: time, content: [], subtree, ...node }
      })
      const bytes = json({ nodes })
      trees.push({ id: hashOf(bytes), type: 'tree', bytes })
      return hashOf(bytes)
    }
    const tree = addTree(top)
    await pack(trees)
    const tags = ['volume=db', 'backup=false']
    return put('snapshots', seal(json({ time, tree, paths: ['/data'], tags })))
  }
  return { pack, snapshot }
}
