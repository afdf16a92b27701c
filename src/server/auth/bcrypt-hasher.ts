import { timingSafeEqual } from 'node:crypto'
import { RpcError } from '../../rpc/index.ts'
import type { PasswordHasher } from './password-checks.ts'

/** Longer ones bcrypt would cut off. */
const PASSWORD_BYTES_MAX = 72
/** Of a hash: version, cost and salt. */
const SALT_LENGTH = 29

/** Bcrypt as etcd has it, on threads of the library's own; loaded with the first password. */
export function bcryptHasher(cost: number): PasswordHasher {
  // Nobody's: looked at where there is none, which shall take as long.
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
      const known = isHash(stored) ? stored : decoy
      const made = await hash(password, known.slice(0, SALT_LENGTH))
      return timingSafeEqual(Buffer.from(made), Buffer.from(known)) && known === stored
    },
  }
}

async function load() {
  return (await import('bcrypt')).default
}

function isHash(text: string): boolean {
  return /^\$2[ab]\$\d\d\$[./A-Za-z0-9]{53}$/.test(text)
}
