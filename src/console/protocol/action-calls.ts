import type { JsonObject } from '../../proto/index.ts'
import type { ConsoleCallFailure } from './frames.ts'
import type { ConsoleObjectRef, RewindCallParams, RewindChange } from './insight-calls.ts'
import type { KeyRewindOutcome, KeyRewindParams } from './key-past-calls.ts'

/** One object of "Apply YAML". */
export interface ObjectToApply {
  readonly apiVersion: string
  readonly kind: string
  /** Counts only if the kind is namespaced. */
  readonly namespace: string
  /** Empty if the server is to generate it. */
  readonly name: string
  readonly body: JsonObject
  /** What its dry run found, as `fieldsUnder` leaves it. Missing if it could have no dry run. */
  readonly reviewed?: { readonly before?: JsonObject | undefined } | undefined
}

/** What has become of such an object. */
export interface AppliedObject extends ConsoleObjectRef {
  readonly effect: 'Created' | 'Changed' | 'Unchanged'
  readonly warnings: readonly string[]
}

/**
 * The actions that take more than one write. A report says how far one has come, and the last
 * report is its result. `total` is undefined until it is known.
 */
export interface ConsoleActionTypes {
  /** Writes each key of a plan that has not changed since. */
  'store.rewind': {
    params: KeyRewindParams & { readonly plannedAt: number }
    report: KeyRewindOutcome & {
      readonly prefix: KeyRewindParams['prefix']
      readonly plannedAt: number
      readonly total: number | undefined
    }
  }
  /** Writes nothing unless the diff is still the same. */
  'kube.rewind': {
    params: RewindCallParams & { readonly digest: string }
    report: {
      readonly target: ConsoleObjectRef
      readonly changes: readonly Pick<RewindChange, 'object' | 'error' | 'remark'>[]
      readonly total: number | undefined
    }
  }
  'kube.drain': {
    params: { readonly node: string }
    report: { readonly node: string; readonly waitsFor?: string }
  }
  /** In order, up to the first failure. `isForced` takes fields from their managers. */
  'kube.apply': {
    params: { readonly objects: readonly ObjectToApply[]; readonly isForced: boolean }
    report: { readonly applied: readonly AppliedObject[]; readonly total: number }
  }
}

export type ConsoleActionType = keyof ConsoleActionTypes
export type ConsoleActionParams<Type extends ConsoleActionType> = ConsoleActionTypes[Type]['params']
export type ConsoleActionReport<Type extends ConsoleActionType> = ConsoleActionTypes[Type]['report']

/** An action that is `cancelling` still has writes under way, and one that is `cancelled` none. */
export type ConsoleActionState = 'running' | 'cancelling' | 'done' | 'cancelled' | 'failed'

/** An action that the console's server runs, or has run. */
export type ConsoleAction<Type extends ConsoleActionType = ConsoleActionType> = {
  [One in Type]: {
    readonly id: string
    readonly type: One
    readonly state: ConsoleActionState
    readonly report: ConsoleActionReport<One>
    /** Why it has failed, or has been cancelled other than by its user. */
    readonly failure?: ConsoleCallFailure | undefined
  }
}[Type]

/** The calls that manage a user's actions. An action does not end with a call, or with the page. */
export interface ConsoleActionCalls {
  /** Answers with the action's id. */
  'actions.start': {
    params: { readonly type: ConsoleActionType; readonly params: unknown }
    item: string
  }
  /** The user's actions, the oldest first: at once, and after changes. */
  'actions.list': { params: null; item: readonly ConsoleAction[] }
  'actions.cancel': { params: { readonly id: string }; item: null }
  /** Forgets an action that has ended. */
  'actions.dismiss': { params: { readonly id: string }; item: null }
}
