import { DiskError } from '../../../base/index.ts'

/** The advice given to an operator about a damaged store. */
export const DAMAGE_ADVICE =
  'with healthy peers, delete the data directory of this member and start it after keelson ' +
  'member rejoin; with none, keep it and try keelson recover, or restore a snapshot'

/** The error's message without the advice. */
export function damageText({ message }: Error): string {
  return message.replace(`; ${DAMAGE_ADVICE}`, '')
}

/** The log of `path` is not what was written to it: this member must not start. */
export function damagedLog(path: string, fault: string): DiskError {
  return new DiskError('damaged', `the raft log in ${path} is damaged: ${fault}; ${DAMAGE_ADVICE}`)
}
