// What a check has found. Each half has a catalogue of the codes that its checks may give.

/** The code of a check that could not run, or not to its end. It says nothing of the cluster. */
export const NOT_CHECKED = 'NotChecked'

/** What a finding is about: an object, which may not exist, or a `Member` of the store. */
export interface HealthFindingSubject {
  readonly kind: string
  readonly namespace?: string | undefined
  readonly name: string
  /** Such as a key or a port. */
  readonly part?: string | undefined
}

/** What one check has found. */
export interface HealthFinding {
  readonly check: string
  /**
   * A `failure` stops a member, a node, a volume or the backups. A `warning` may, or costs less.
   */
  readonly level: 'ok' | 'warning' | 'failure'
  /** A stable name for programs, the same in every view. Another release may send unknown ones. */
  readonly code: string
  /** Missing if the finding is about the whole cluster, or about this host. */
  readonly subject?: HealthFindingSubject | undefined
  /** The cause, in whole sentences that need no label. No program may branch on it. */
  readonly message: string
  /**
   * What to do, as a clause that can follow a label or a semicolon: a command after the word `run`,
   * or else advice. For `NotChecked` it begins with the reason.
   */
  readonly remedy?: string
}

type HealthFindingFactory<Code> = (code: Code, message: string, remedy?: string) => HealthFinding

/** Creates the findings of one check. */
export interface HealthFindingFactories<Code> {
  readonly ok: (message: string) => HealthFinding
  /** Has the level `ok`, but a code of its own. */
  readonly hint: HealthFindingFactory<Code>
  readonly warning: HealthFindingFactory<Code>
  readonly failure: HealthFindingFactory<Code>
}

/** The makers of findings for the check of that name. */
export function verdictsWith<Code extends string>(check: string): HealthFindingFactories<Code> {
  const at =
    (level: HealthFinding['level']): HealthFindingFactory<string> =>
    (code, message, remedy) => ({ check, level, code, message, ...(remedy && { remedy }) })
  return {
    ok: (message) => at('ok')('Ok', message),
    hint: at('ok'),
    warning: at('warning'),
    failure: at('failure'),
  }
}

/** The result of a check that could not run. */
export function notChecked(
  check: string,
  reason: string,
  message: string = `Keelson could not check the ${check}.`,
): HealthFinding {
  return verdictsWith(check).warning(NOT_CHECKED, message, reason)
}

/** Whether a finding makes `status` or `doctor` exit with 1. */
export function failsCheck({ level }: HealthFinding, isStrict = false): boolean {
  return level === 'failure' || (level === 'warning' && isStrict)
}

/** The same in all views of one fault. */
export function identityOf({ code, subject }: Pick<HealthFinding, 'code' | 'subject'>): string {
  const path = [subject?.kind, subject?.namespace, subject?.name].filter(Boolean).join('/')
  return path === '' ? code : `${code} of ${path}`
}

/** What to call a finding's `remedy`. */
export function remedyLabel({ code }: Pick<HealthFinding, 'code'>): string {
  return code === NOT_CHECKED ? 'Reason' : 'Advice'
}

/** A finding in one line, without a final period. */
export function findingText({ message, remedy }: HealthFinding): string {
  const cause = message.replace(/\.$/, '')
  return remedy === undefined ? cause : `${cause}; ${remedy}`
}

/** The description of one code, in Markdown. */
export interface CodeEntry {
  readonly meaning: string
  readonly advice: string
  /**
   * Marks a finding that is not a fault, so only `status` shows it. A `precaution` warns about the
   * setup of a cluster that works. A `total` counts what other findings name.
   */
  readonly mark?: 'precaution' | 'total'
}
