/** The code of a check that could not run, or not to its end. It says nothing of the cluster. */
export const NOT_CHECKED = 'NotChecked'

/** What one check has found. */
export interface Finding {
  readonly check: string
  /** A `failure` certainly keeps a node from working. A `warning` may, or costs a feature. */
  readonly level: 'ok' | 'warning' | 'failure'
  /** A stable name for programs. A cause that `why` finds too has the same one there. */
  readonly code: string
  /** For people. No program may branch on it. */
  readonly message: string
  /** What mends it: a command after the word `run`, or else advice. */
  readonly remedy?: string
}

/** Makes the findings of one check. */
export interface Verdicts {
  readonly ok: (message: string) => Finding
  readonly warning: (code: string, message: string, remedy: string) => Finding
  readonly failure: (code: string, message: string, remedy: string) => Finding
}

/** The makers of findings for the check of that name. */
export function verdictsOf(check: string): Verdicts {
  return {
    ok: (message) => ({ check, level: 'ok', code: 'Ok', message }),
    warning: (code, message, remedy) => ({ check, level: 'warning', code, message, remedy }),
    failure: (code, message, remedy) => ({ check, level: 'failure', code, message, remedy }),
  }
}

/** A finding in one line. */
export function findingText({ message, remedy }: Finding): string {
  return remedy === undefined ? message : `${message}; ${remedy}`
}
