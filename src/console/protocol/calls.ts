import type { ConsoleActionCalls } from './action-calls.ts'
import type { ConsoleInsightCalls } from './insight-calls.ts'
import type { ConsoleKeyPastCalls } from './key-past-calls.ts'
import type { ConsoleLoadCalls } from './load-calls.ts'
import type { ConsoleUpFaultCalls } from './local-calls.ts'
import type { ConsolePresentStoreCalls } from './store-calls.ts'

/** The long requests to the Kubernetes API. A browser would allow only six of them over HTTP. */
export interface ConsoleKubeCalls {
  /**
   * A GET whose body arrives in pieces of text: a watch, or a log that is followed. The first piece
   * is empty, and says that the API has accepted the request.
   */
  'kube.stream': {
    params: { readonly path: string; readonly accept?: string | undefined }
    item: string
  }
  /** A terminal. `path` is that of a pod's `exec`, with its query. */
  'kube.exec': {
    params: { readonly path: string }
    input: { readonly text: string } | { readonly columns: number; readonly rows: number }
    item: { readonly text: string } | { readonly exitCode: number; readonly message: string }
  }
}

/** The calls that go to the store. */
export type ConsoleStoreCalls = ConsolePresentStoreCalls & ConsoleKeyPastCalls & ConsoleLoadCalls

/** All calls by name. Each answers with a stream of items; most have exactly one. */
export type ConsoleCalls = ConsoleActionCalls &
  ConsoleKubeCalls &
  ConsoleInsightCalls &
  ConsoleStoreCalls &
  ConsoleUpFaultCalls

export type ConsoleCallName = keyof ConsoleCalls
export type ConsoleCallParams<Name extends ConsoleCallName> = ConsoleCalls[Name]['params']
export type ConsoleCallItem<Name extends ConsoleCallName> = ConsoleCalls[Name]['item']
export type ConsoleCallInput<Name extends ConsoleCallName> = ConsoleCalls[Name] extends {
  input: infer Input
}
  ? Input
  : never
