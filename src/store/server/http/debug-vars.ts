import type { Member } from '../../member/index.ts'
import { fileDescriptors } from '../../../os/index.ts'

/** Flags whose value may hold a password or a cluster token. */
const SECRET = /^--?(?:[\w-]*password|discovery-user|(?:initial-cluster|discovery)-token)(?==|$)/

/** The process's command line, with secrets masked. */
export function commandLine(argv: readonly string[] = process.argv): readonly string[] {
  return argv.map((argument, at) => {
    const before = argv[at - 1] ?? ''
    if (SECRET.test(before) && !before.includes('=')) return '***'
    const [flag] = SECRET.exec(argument) ?? []
    return flag === undefined || flag === argument ? argument : `${flag}=***`
  })
}

/** The parts of etcd's `/debug/vars` that have an equivalent here. Sizes are in bytes. */
export function debugVars(member: Pick<Member, 'status'>): object {
  const { external, heapTotal, heapUsed, rss } = process.memoryUsage()
  const { raft } = member.status()
  const hex = (id: bigint): string => id.toString(16)
  const progress = raft.progress.map(({ id, matched, next, state }) => [
    hex(id),
    { match: matched, next, state: `StateProgress${capital(state)}` },
  ])
  return {
    cmdline: commandLine(),
    file_descriptor_limit: fileDescriptors().limit,
    memstats: { Sys: rss, HeapSys: heapTotal, HeapAlloc: heapUsed, OtherSys: external },
    'raft.status': {
      id: hex(raft.id),
      term: raft.term,
      vote: hex(raft.vote),
      commit: raft.commit,
      lead: hex(raft.leader),
      raftState: `State${capital(raft.role)}`,
      applied: raft.applied,
      progress: Object.fromEntries(progress),
      leadtransferee: hex(raft.transferee),
    },
  }
}

function capital(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1)
}
