import { effect, signal } from '@preact/signals'
import { useEffect, useMemo, useRef } from 'preact/hooks'
import { Node, Pod } from '../../../kube/api/generated/core.ts'
import type {
  ConsoleHealthFinding,
  ConsoleWhyAllReport,
  ConsoleWhyFinding,
} from '../../protocol/index.ts'
import {
  allItemsOf,
  itemsOf,
  useRollouts,
  useScoped,
  type LiveListItems,
} from '../cluster/lists.ts'
import { nodeStatus } from '../cluster/model/node-status.ts'
import { podStatus } from '../cluster/model/pod-status.ts'
import { failureOf } from '../connection/failure.ts'
import { LOADING, valueOf, type Loadable } from '../connection/loadable.ts'
import { session } from '../connection/session.ts'
import { call, connection } from '../connection/socket.ts'
import { isApiDown } from '../kube/api-readiness.tsx'
import { namespace } from '../kube/scope.ts'
import type { MemberHealth } from '../store/members/member-health.ts'
import { useMemberHealth } from '../store/members/use-member-health.ts'
import { useMemberFindings, withMemberFindings } from './member-findings.ts'
import { nextSurveyAt } from './survey-pace.ts'

/** How often the page asks itself whether a survey is due. A view that is only passed has none. */
const TICK_MS = 700
const NOT_SERVING: readonly MemberHealth['text'][] = ['Unreachable', 'Without a leader']

/** The latest survey of the chosen namespace. */
export interface ConsoleDiagnosisState {
  readonly data: Loadable<ConsoleWhyAllReport>
  /** The findings about the store's members. They are in `data` too, if that is ready. */
  readonly ofMembers: readonly ConsoleWhyFinding[]
  /** In Unix milliseconds. */
  readonly time: number | undefined
  /** Other nodes, workloads or pods are failing than when it began. */
  readonly isOutdated: boolean
  readonly isRunning: boolean
  readonly repeat: () => void
}

interface ConsoleDiagnosisResult {
  readonly data: Loadable<ConsoleWhyAllReport>
  readonly began: number
  readonly ended: number
  readonly symptoms: string
}

// Both outlive a view, so that going back to it costs no survey.
const latest = signal<ConsoleDiagnosisResult | undefined>(undefined)
const running = signal<AbortController | undefined>(undefined)

// A result holds for one user and one namespace.
effect(() => {
  // Reading a signal subscribes to it.
  // oxlint-disable-next-line typescript/no-meaningless-void-operator
  void [session.value, namespace.value]
  running.peek()?.abort()
  running.value = undefined
  latest.value = undefined
})

/** Runs `keelson why` on the chosen namespace whenever it is due, while the tab is visible. */
export function useSurvey(): ConsoleDiagnosisState {
  const symptoms = useRef<string | undefined>(undefined)
  const health = useMemberHealth()
  const members = valueOf(health)
  const doubt = doubtOf(health)
  const ofMembers = useMemberFindings(members)
  const membersChangedAt = useMemo(() => Date.now(), [members])
  symptoms.current = useSymptoms(members ?? []) ?? latest.value?.symptoms
  const repeat = (): void => void run(symptoms.current ?? '')
  useEffect(() => {
    const timer = setInterval(() => {
      if (document.hidden || symptoms.current === undefined) return
      if (isDue(latest.peek(), symptoms.current)) repeat()
    }, TICK_MS)
    return () => clearInterval(timer)
  }, [])
  const result = latest.value
  const data = result?.data ?? LOADING
  const isCurrent = (result?.began ?? 0) >= membersChangedAt
  const isOutdated = result !== undefined && result.symptoms !== symptoms.current
  const reason = doubt ?? (isOutdated ? 'the cluster has changed since the last check' : undefined)
  const present = (report: ConsoleWhyAllReport): ConsoleWhyAllReport => {
    const joined = ofMembers ? withMemberFindings(report, ofMembers, isCurrent) : report
    const hasFault = joined.findings.some(
      ({ level, code }) => level !== 'ok' && code !== 'NotChecked',
    )
    if (hasFault) return { ...joined, doubt: undefined }
    return reason
      ? { ...joined, doubt: `Cannot tell whether anything has failed, because ${reason}.` }
      : joined
  }
  return {
    data: data.state === 'ready' ? { ...data, value: present(data.value) } : data,
    ofMembers: ofMembers ?? [],
    time: result?.began,
    isOutdated,
    isRunning: running.value !== undefined,
    repeat,
  }
}

/** Why an earlier "no finding" may not hold now, if anything has become unreadable since. */
function doubtOf(members: Loadable<readonly MemberHealth[]>): string | undefined {
  if (connection.value !== 'open') return 'the console’s server does not answer'
  if (isApiDown.value) return 'the Kubernetes API is not ready'
  if (members.state !== 'ready') return undefined
  if (members.staleBy) return 'the members of the store could not be read'
  const isWell = members.value.every(({ tone }) => tone === 'good')
  return isWell ? undefined : 'not all members of the store are healthy'
}

/** Names what is failing, by the lists that the overview watches anyway, once they have loaded. */
function useSymptoms(members: readonly MemberHealth[]): string | undefined {
  const lists = { nodes: useScoped(Node), rollouts: useRollouts().data, pods: useScoped(Pod) }
  const isLoading = (list: LiveListItems<unknown>): boolean =>
    list.state !== 'failed' && !allItemsOf(list)
  if (Object.values(lists).some(isLoading)) return undefined
  const nodes = itemsOf(lists.nodes).filter((node) => nodeStatus(node).tone === 'bad')
  const rollouts = itemsOf(lists.rollouts).filter(({ tone }) => tone === 'bad' || tone === 'warn')
  const pods = itemsOf(lists.pods).filter(
    (pod) => !pod.metadata.ownerReferences?.length && podStatus(pod).problem !== undefined,
  )
  const states = rollouts.map(({ workload, tone }) => `${workload.metadata.uid} ${tone}`)
  // A survey without a quorum has read no object, so it is due again when the quorum is back.
  const hasNoQuorum = members.length > 0 && members.every(({ text }) => NOT_SERVING.includes(text))
  const uids = [...nodes, ...pods].map(({ metadata }) => metadata.uid)
  return [...uids, ...states, hasNoQuorum || isApiDown.value].join()
}

function isDue(last: ConsoleDiagnosisResult | undefined, symptoms: string): boolean {
  if (last === undefined) return true
  const isUrgent = last.symptoms !== symptoms || last.data.state === 'failed'
  return Date.now() >= nextSurveyAt(last.began, last.ended, isUrgent)
}

async function survey(scope: string, ending: AbortSignal): Promise<ConsoleWhyAllReport> {
  const asksStore = scope === '' && session.peek()?.hasStore === true
  const unread = (error: unknown): ConsoleHealthFinding[] => {
    const remedy = failureOf(error).message
    return [{ check: 'members', level: 'warning', code: 'NotChecked', message: '', remedy }]
  }
  const ofStore = asksStore ? await call('store.findings', null, ending).catch(unread) : undefined
  return call('kube.survey', { namespace: scope, ofStore }, ending)
}

async function run(symptoms: string): Promise<void> {
  if (running.peek() !== undefined) return
  const ending = new AbortController()
  running.value = ending
  const began = Date.now()
  const data = await survey(namespace.peek(), ending.signal).then(
    (value): ConsoleDiagnosisResult['data'] => ({ state: 'ready', value }),
    (error: unknown): ConsoleDiagnosisResult['data'] => ({
      state: 'failed',
      failure: failureOf(error),
    }),
  )
  if (ending.signal.aborted) return
  latest.value = { data, began, ended: Date.now(), symptoms }
  running.value = undefined
}
