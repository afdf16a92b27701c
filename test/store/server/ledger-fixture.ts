import { LoadLedger, type LoadLedgerHost } from '../../../src/store/member/load/load-ledger.ts'
import { ManualClock } from '../../harness/manual-clock.ts'

/** A ledger for a member that is a fake. Its clock stands still unless the test gives one. */
export function newLedger(host: Partial<LoadLedgerHost> = {}, clock = new ManualClock()) {
  return new LoadLedger(clock, {
    storedLimits: () => undefined,
    hasLease: () => true,
    countKeys: () => 0,
    mayUse: () => true,
    askPeers: async () => [],
    ...host,
  })
}
