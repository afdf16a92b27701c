// What the user of a life has been promised. It knows rows and commands, and nothing of how the
// product decides. Each row is one bit of `Writes`.
import type { SimVolumeDisk, VolumeWriteBitset } from '../volume-sim-judge.ts'

export const LAST_BACKUP = 'a claim that exists never loses its last backup'
export const HONEST_EXIT =
  'exit status 0 means that the ledger is met, or that the output names what is missing'
export const TRUE_STATUS = 'what status says of a claim is true'
export const ONE_PASSWORD = 'one password opens each whole backup'

/** The promises about one name of a claim. They outlast the claim. */
export interface PvcDataExpectations {
  /** The rows that its pod must find. */
  rows: VolumeWriteBitset
  /** The rows that its pod did not find, and of which the user has not been told. */
  missing: VolumeWriteBitset
  /** The last size that the user gave it. */
  capacityBytes: number
  /** Whether a command is running that may replace its files. */
  isBeingReplaced: boolean
}

export class PvcDataLedger {
  /** The first broken rule. It is not thrown, since a runner would catch that and try again. */
  problem: string | undefined
  readonly #accounts = new Map<string, PvcDataExpectations>()
  #nextRow: VolumeWriteBitset = 1n

  /** All rows that any pod has written so far. */
  get written(): VolumeWriteBitset {
    return this.#nextRow - 1n
  }

  accountOf(claim: string): PvcDataExpectations {
    const account = this.#accounts.get(claim) ?? {
      rows: 0n,
      missing: 0n,
      capacityBytes: 0,
      isBeingReplaced: false,
    }
    this.#accounts.set(claim, account)
    return account
  }

  /** A pod reads its files, and adds a row. */
  write(claim: string, files: NonNullable<SimVolumeDisk['files']>): void {
    const account = this.accountOf(claim)
    account.missing = (account.missing | account.rows) & ~files.writes
    account.rows = files.writes |= this.#nextRow
    this.#nextRow <<= 1n
  }

  /** The user has given a claim other files. The command's output is judged on its own. */
  replace(claim: string, rows: VolumeWriteBitset): void {
    Object.assign(this.accountOf(claim), { rows, missing: 0n })
  }

  fail(rule: string, what: string): void {
    this.problem ??= `${rule}: ${what}`
  }
}

/** Whether `part` has rows, and all of them are in `whole`: it is an earlier state of that. */
export function isEarlierState(part: VolumeWriteBitset, whole: VolumeWriteBitset): boolean {
  return part !== 0n && (part & ~whole) === 0n
}

export function rowCount(rows: VolumeWriteBitset): number {
  return rows.toString(2).replaceAll('0', '').length
}
