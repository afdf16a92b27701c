import { raftOf } from '../../../src/store/raft/core/raft.ts'
import { MemoryLog } from '../../store/raft/core/memory-log.ts'
import type { Member } from '../../store/raft/core/raft-world.ts'

/** Nothing changes these. The core also recognizes a finished write by its identity. */
const SHARED_FIELDS = new Set(['config', 'reader', 'write', 'conf', 'members', 'hardState'])

/** A member that can take a step while the original stays as it is. */
export function copyMember(member: Member): Member {
  const disk = Object.assign(new MemoryLog(member.disk.hardState, []), copy(member.disk))
  const copied = copy(member.node)
  const node = { ...copied, log: { ...copied.log, reader: disk } }
  const queues = { writes: [...member.writes], toApply: [...member.toApply] }
  return { ...member, disk, node, raft: raftOf(node), ...queues }
}

/** Entries and messages, which have a `type`, are shared too. A write to what is shared throws. */
function copy<Value>(value: Value): Value {
  if (typeof value !== 'object' || value === null) return value
  if ('type' in value) return Object.freeze(value)
  if (Array.isArray(value)) return value.map(copy) as Value
  if (value instanceof Map) return new Map(copy([...value])) as Value
  const copied = { ...value }
  for (const name in copied) if (!SHARED_FIELDS.has(name)) copied[name] = copy(copied[name])
  return copied
}
