import { timingSafeEqual } from 'node:crypto'
import { RpcError } from '../../../rpc/index.ts'
import type { PasswordHasher } from './password-verifier.ts'

/** bcrypt would truncate a longer password. */
const PASSWORD_BYTES_MAX = 72
/** The prefix of a hash that holds version, cost and salt. */
const SALT_LENGTH = 29

/** etcd-compatible bcrypt, run off the main thread. The library is loaded on first use. */
export function bcryptHasher(cost: number): PasswordHasher {
  // Compared when there is no valid hash, so that the check takes equally long.
  const decoy = `$2a$${String(cost).padStart(2, '0')}$${'.'.repeat(53)}`
  return {
    hash: async (password) => {
      if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX) {
        throw new RpcError('Unknown', 'bcrypt: password length exceeds 72 bytes')
      }
      const { hash, genSalt } = await load()
      return hash(password, await genSalt(cost, 'a'))
    },
    matches: async (password, stored) => {
      const { hash } = await load()
      // Go ignores the variant letter. The library knows `$2y$` (htpasswd, PHP) only as `$2b$`.
      const known = isHash(stored) ? stored.replace(/^\$2[xy]/, () => '$2b') : decoy
      const made = await hash(password, known.slice(0, SALT_LENGTH))
      return timingSafeEqual(Buffer.from(made), Buffer.from(known)) && isHash(stored)
    },
  }
}

async function load() {
  return (await import('bcrypt')).default
}

function isHash(text: string): boolean {
  return /^\$2[abxy]\$\d\d\$[./A-Za-z0-9]{53}$/.test(text)
}
