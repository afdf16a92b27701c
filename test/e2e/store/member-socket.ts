import { join } from 'node:path'
import { tell } from '../../../src/rpc/json-socket/index.ts'
import type { Member } from '../../harness/store/member.ts'

/** Tells a running member to cut itself off its peers, or to join them again. */
export async function tellMember(member: Member, command: 'isolate' | 'heal'): Promise<void> {
  const heard = await tell(join(member.dataDir, 'member', 'debug.sock'), { command })
  if (!heard) throw new Error(`nobody listens at ${member.name}'s socket`)
}
