import type { MemberProcess } from '../../../src/run/local-cluster/index.ts'
import { residentMb } from '../../harness/usage.ts'

/** Resident memory of each member's process in megabytes; 0 for none. */
export function residentMegabytes(members: readonly MemberProcess[]): readonly number[] {
  return members.map(({ pid }) => (pid === undefined ? 0 : Math.round(residentMb([pid]))))
}
