import { useRef } from 'preact/hooks'
import type { ConsoleWhyAllReport, ConsoleWhyFinding } from '../../protocol/index.ts'
import { useLoad } from '../connection/follow.ts'
import { valueOf } from '../connection/loadable.ts'
import { call } from '../connection/socket.ts'
import type { MemberHealth } from '../store/members/member-health.ts'

/** The findings that begin and end with a change in the members' health. */
const CODES: ReadonlySet<string> = new Set([
  'MemberSilent',
  'MemberWithoutLeader',
  'MemberAlarm',
  'TwoStores',
  'QuorumLost',
  'QuorumAtRisk',
])

/**
 * The findings about the members, checked anew whenever their health changes. A survey is too rare
 * for that, leaves them out for one namespace, and needs the API. Undefined until they are known.
 */
export function useMemberFindings(
  members: readonly MemberHealth[] | undefined,
): readonly ConsoleWhyFinding[] | undefined {
  const loaded = useLoad(async (signal) => members && check(members, signal), [members])
  // The last answer stays on the screen while a newer one loads.
  const shown = useRef<readonly ConsoleWhyFinding[] | undefined>(undefined)
  if (loaded.state !== 'loading') shown.current = valueOf(loaded)
  return shown.current
}

/**
 * The survey with the current findings about the members first, in place of its own. Members can
 * look healthy and still fail a read, so a survey since their last change keeps what it has found.
 */
export function withMemberFindings(
  survey: ConsoleWhyAllReport,
  current: readonly ConsoleWhyFinding[],
  isSurveyCurrent: boolean,
): ConsoleWhyAllReport {
  if (isSurveyCurrent && current.length === 0) return survey
  const others = survey.findings.filter(({ code }) => !CODES.has(code))
  return { ...survey, findings: [...current, ...others] }
}

async function check(
  members: readonly MemberHealth[],
  signal: AbortSignal,
): Promise<readonly ConsoleWhyFinding[]> {
  if (members.every(({ tone }) => tone === 'good')) return []
  return (await call('store.findings', null, signal))
    .filter(({ code }) => CODES.has(code))
    .toSorted((a, b) => Number(b.code === 'QuorumLost') - Number(a.code === 'QuorumLost'))
    .map((finding) => ({ ...finding, chain: [], objects: [] }))
}
