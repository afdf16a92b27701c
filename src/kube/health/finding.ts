import { FINDING_CODES, type FindingCode } from './codes.ts'
import {
  NOT_CHECKED,
  notChecked,
  verdictsWith,
  type HealthFinding,
} from '../../base/health/finding.ts'

/** The makers of findings for the check of that name. */
export const verdictsOf = verdictsWith<FindingCode>

/** The result of checks that need the files of a member, in a view that lacks those. */
export function leftToStatus(checks: string): HealthFinding {
  return notChecked(checks, 'keelson status checks them', `This view does not check ${checks}.`)
}

/** Whether a check has run, and has found something that is broken now. Every view lists these. */
export function isFault({ level, code }: HealthFinding): boolean {
  return level !== 'ok' && code !== NOT_CHECKED && FINDING_CODES[code]?.mark === undefined
}
