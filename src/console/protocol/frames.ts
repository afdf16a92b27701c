/** Why a call failed. */
export interface ConsoleCallFailure {
  /**
   * `unavailable` is worth another try; `expired` means that the history is compacted;
   * `unauthenticated` means that the session's password or token is no longer accepted.
   */
  readonly code:
    'forbidden' | 'unauthenticated' | 'invalid' | 'notFound' | 'expired' | 'unavailable'
  readonly message: string
}

const CODES: Readonly<Record<number, ConsoleCallFailure['code']>> = {
  401: 'unauthenticated',
  403: 'forbidden',
  404: 'notFound',
  410: 'expired',
  429: 'unavailable',
}

/** The code of the failure that an HTTP status stands for. */
export function failureCodeOf(status: number): ConsoleCallFailure['code'] {
  return CODES[status] ?? (status >= 400 && status < 500 ? 'invalid' : 'unavailable')
}

/** A message from the page. `hello` comes first, and the page numbers its calls. */
export type ConsoleBrowserMessage =
  | { readonly type: 'hello'; readonly token: string }
  | { readonly type: 'start'; readonly id: number; readonly call: string; readonly params: unknown }
  | { readonly type: 'input'; readonly id: number; readonly input: unknown }
  | { readonly type: 'cancel'; readonly id: number }

/** A message from the server. `welcome` answers `hello`; a call is its items and one `end`. */
export type ConsoleServerMessage =
  | { readonly type: 'welcome' }
  | { readonly type: 'item'; readonly id: number; readonly item: unknown }
  | { readonly type: 'end'; readonly id: number; readonly failure?: ConsoleCallFailure | undefined }

/** The most that the page may send in one frame. "Apply YAML" sends each object twice. */
export const FRAME_BYTES_MAX: number = 16 << 20

/** The WebSocket's close code for a session that is unknown or has ended. */
export const SIGNED_OUT = 4401
