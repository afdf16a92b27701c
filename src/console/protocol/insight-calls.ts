import type { ConsoleHealthFinding, VotingMemberHealth } from './store-calls.ts'

/** Names one Kubernetes object. */
export interface ConsoleObjectRef {
  readonly apiVersion: string
  readonly kind: string
  readonly namespace?: string | undefined
  readonly name: string
}

/** A part of what `keelson plan` prints. */
export interface ConsolePlanSection {
  readonly title: string
  readonly tone: 'plain' | 'warning' | 'danger'
  readonly lines: readonly string[]
}

/** A plan. Its hazards are those of `--fail-on`, and leave out what was wrong before. */
export interface ConsolePlanText {
  readonly hazards: readonly string[]
  /** False if the session lacks the rights to rule out some hazard. */
  readonly isComplete: boolean
  readonly parts: readonly ConsolePlanSection[]
}

/** What `keelson why` has found. */
export interface ConsoleWhyCause {
  readonly summary: string
  /** `underWay`: nothing has failed yet. `undecided`: nothing was found in what could be read. */
  readonly verdict: 'fault' | 'underWay' | 'undecided'
  readonly unread: readonly string[]
  /** From the symptom to the cause. */
  readonly chain: readonly string[]
  /** The change after which the symptom began. */
  readonly since?: string | undefined
  /** Shell commands: one that would fix the cause, and one that shows more. */
  readonly fix?: string | undefined
  readonly look?: string | undefined
  /** Advice in sentences. */
  readonly remedy?: string | undefined
  /** What the fix deletes, widens or leaves to fill in. They are always shown with the fix. */
  readonly notes?: readonly string[] | undefined
}

/** One line of `keelson why -A`. The chain and the commands are those of its first object. */
export interface ConsoleWhyFinding
  extends ConsoleHealthFinding, Pick<ConsoleWhyCause, 'chain' | 'fix' | 'look' | 'notes'> {
  readonly objects: readonly ConsoleObjectRef[]
}

/** All that is wrong, the worst first, and the limits of that answer. */
export interface ConsoleWhyAllReport {
  readonly findings: readonly ConsoleWhyFinding[]
  readonly checked: readonly string[]
  readonly unchecked: readonly string[]
  readonly unread: readonly string[]
  /** Set if the lack of a finding proves nothing. It says why. */
  readonly doubt?: string | undefined
}

/** One revision of a Helm release. */
export interface HelmRevision {
  /** With its version, as `helm list` prints it. */
  readonly chart: string
  readonly appVersion: string
  /** Undefined without `wantsValues` if it is an error's text, which may quote values. */
  readonly description: string | undefined
  /** With `wantsObjects`. Those that name no namespace have the release's. */
  readonly objects?: readonly ConsoleObjectRef[]
  /** With `wantsValues`: those that the user gave, and the notes, which often quote them. */
  readonly values?: object
  readonly notes?: string
}

/** One write of a rewind. A Secret's values are hidden. */
export interface RewindChange {
  readonly action: 'create' | 'update' | 'delete'
  readonly object: string
  readonly before?: object | undefined
  readonly after?: object | undefined
  readonly error?: string | undefined
  readonly remark?: string | undefined
}

/** What a rewind would do. */
export interface RewindDiff {
  readonly changes: readonly RewindChange[]
  readonly notes: readonly { readonly type: 'lost' | 'left'; readonly text: string }[]
  /** The refusal that leaves nothing to write. */
  readonly obstacle?: string | undefined
  /** These two name the diff to `kube.rewind`. */
  readonly revision: number
  readonly digest: string
}

/** The object to restore, and the revision to go back to. */
export type RewindCallParams = { readonly target: ConsoleObjectRef; readonly revision: number }

/** `keelson plan`, `why` and the diff of `rewind`. The server runs them as the session's user. */
export interface ConsoleInsightCalls {
  'kube.plan': {
    params:
      | { readonly apply: readonly object[]; readonly namespace: string }
      | { readonly drain: string }
      | { readonly rewind: RewindCallParams }
    item: ConsolePlanText
  }
  /** Null if all was read and nothing is wrong. The history for `since` costs many requests. */
  'kube.why': {
    params: { readonly target: ConsoleObjectRef; readonly wantsSince: boolean }
    item: ConsoleWhyCause | null
  }
  /** Lists every kind and reads logs. An empty namespace stands for the cluster. */
  'kube.survey': {
    params: {
      readonly namespace: string
      readonly ofStore?: readonly ConsoleHealthFinding[] | undefined
    }
    item: ConsoleWhyAllReport
  }
  /** Decodes one of Helm's Secrets, so that its values need not reach the page. */
  'kube.helmRevision': {
    params: {
      readonly namespace: string
      readonly secret: string
      readonly wantsObjects?: boolean
      readonly wantsValues?: boolean
    }
    item: HelmRevision
  }
  /** The machines whose loss the cluster would not survive now. */
  'kube.survival': {
    params: { readonly votes: readonly VotingMemberHealth[] }
    item: readonly {
      readonly name: string
      readonly reasons: readonly string[]
      readonly isLasting: boolean
    }[]
  }
  'kube.rewindDiff': { params: RewindCallParams; item: RewindDiff }
}
