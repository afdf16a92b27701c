import { errorText, UsageError } from '../index.ts'

/** How the text of a setting becomes its value. */
export interface SettingValueParser<Value> {
  /** The value as the help shows it: `<n>`, `[bool]` if it may be left out, or empty for none. */
  readonly form: string
  /** Throws for a bad text. `earlier` is the value so far of a flag that is repeated. */
  parse(text: string, earlier?: Value): Value
  readonly choices?: readonly string[]
  /** The text for a process with another working directory. */
  readonly absolute?: (text: string) => string
}

/** What a declaration says of a setting besides its kind and its default. */
export interface SettingMetadata {
  /** For a flag of etcd, only how it differs. A setting with an empty help is hidden. */
  readonly help?: string
  /** The help of `--no-NAME`, for a setting that has that form. */
  readonly off?: string
  /** Why a value other than the default has no effect. It then logs a warning. */
  readonly ignored?: string
  /** Why a value other than the default is an error: ignoring it would mislead the user. */
  readonly refused?: string
  /** An earlier name, or another program's, which works too. */
  readonly formerly?: string
  /** The command works out a value of its own if none is given, so the help shows no default. */
  readonly isChosen?: boolean
  /** The heading in the help. */
  readonly group?: string
}

/** The one declaration of a setting. */
export interface SettingDeclaration<Value = unknown> extends SettingMetadata {
  readonly kind: SettingValueParser<Value>
  readonly default: string | undefined
}

/** Settings by the name of their flag. */
export type SettingsTable = Readonly<Record<string, SettingDeclaration>>

/** The texts that the user has given, in order, by name. This is what another process gets. */
export type GivenSettingTexts = Readonly<Partial<Record<string, readonly string[]>>>

type CamelCase<Name> = Name extends `${infer Head}-${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Name & string

type SettingValueOf<Row> = Row extends SettingDeclaration<infer Value> ? Value : never

/** The values of a table's settings: `--tls-san` is `tlsSan`. Durations are in milliseconds. */
export type ParsedSettings<Rows> = {
  readonly [Name in keyof Rows as CamelCase<Name>]: SettingValueOf<Rows[Name]>
} & { readonly given: GivenSettingTexts }

/** Declares a setting of some kind. A text in place of `about` is the help. */
export type DeclareSetting<Value> = <Default extends string | undefined>(
  fallback: Default,
  about?: string | SettingMetadata,
) => SettingDeclaration<Default extends string ? Value : Value | undefined>

/** The function that declares settings of this kind. */
export function declare<Value>(kind: SettingValueParser<Value>): DeclareSetting<Value> {
  return (fallback, about = {}) => {
    const facts = typeof about === 'string' ? { help: about } : about
    return { ...facts, kind, default: fallback }
  }
}

/** The same settings under a heading of the help. */
export function grouped<Rows extends SettingsTable>(group: string, table: Rows): Rows {
  const rows = Object.entries(table).map(([name, row]) => [name, { ...row, group }])
  return Object.fromEntries(rows) as Rows
}

/** The table without some settings, which a command chooses itself. */
export function without<Rows extends SettingsTable, Name extends keyof Rows>(
  table: Rows,
  ...names: readonly Name[]
): Omit<Rows, Name> {
  const rows = Object.entries(table).filter(([name]) => !names.includes(name as Name))
  return Object.fromEntries(rows) as Omit<Rows, Name>
}

/** The value of every setting. Throws a `UsageError` that names the flag with a bad text. */
export function readSettings<Rows extends SettingsTable>(
  table: Rows,
  given: GivenSettingTexts = {},
): ParsedSettings<Rows> {
  const values = Object.entries(table).map(([name, row]) => {
    return [keyOf(name), readValue(name, row, given[name])]
  })
  return { ...Object.fromEntries(values), given } as ParsedSettings<Rows>
}

/** The value of one setting: that of the texts, or else its default. */
export function readValue<Value>(
  name: string,
  row: SettingDeclaration<Value>,
  texts: readonly string[] = row.default === undefined ? [] : [row.default],
): Value | undefined {
  let value: Value | undefined
  for (const text of texts) {
    try {
      value = row.kind.parse(text, value)
    } catch (cause) {
      const problem = `invalid value ${JSON.stringify(text)} for --${name}: ${errorText(cause)}`
      throw new UsageError(problem, { cause })
    }
  }
  return value
}

/** The name under which `Settings` holds a flag's value. */
export function keyOf<Name extends string>(name: Name): CamelCase<Name> {
  return name.replace(/-(\w)/g, (_, first: string) => first.toUpperCase()) as CamelCase<Name>
}

/** Those of the given texts that belong to a table, and say something other than the default. */
export function changed(table: SettingsTable, given: GivenSettingTexts): GivenSettingTexts {
  const rows = Object.entries(table).filter(([name, row]) => {
    const value = readValue(name, row, given[name])
    return JSON.stringify(value) !== JSON.stringify(readValue(name, row))
  })
  return Object.fromEntries(rows.map(([name]) => [name, given[name]]))
}

/** Those of the given texts that belong to a table, for a process in any directory. */
export function absoluteTexts(table: SettingsTable, given: GivenSettingTexts): GivenSettingTexts {
  const rows = Object.entries(table).filter(([name]) => given[name] !== undefined)
  return Object.fromEntries(
    rows.map(([name, { kind }]) => [name, given[name]?.map((one) => kind.absolute?.(one) ?? one)]),
  )
}

/** The flags with which another process, in any directory, gets these texts of a table. */
export function argumentsOf(table: SettingsTable, given: GivenSettingTexts): readonly string[] {
  return flagsOf(absoluteTexts(table, given))
}

/** Each text as `--name=text`. */
export function flagsOf(given: GivenSettingTexts): readonly string[] {
  return Object.entries(given).flatMap(([name, texts = []]) =>
    texts.map((one) => `--${name}=${one}`),
  )
}

/** The texts of flags of the form `--name=text`, or `--name` for true. */
export function givenBy(flags: readonly string[]): GivenSettingTexts {
  return joinGiven(
    ...flags.map((flag) => {
      const [, name = '', text = 'true'] = /^--([^=]*)(?:=(.*))?$/s.exec(flag) ?? []
      return { [name]: [text] }
    }),
  )
}

/** The texts of several sources, as if their flags stood on one command line in this order. */
export function joinGiven(...sources: readonly GivenSettingTexts[]): GivenSettingTexts {
  const all = new Map<string, readonly string[]>()
  for (const [name, texts = []] of sources.flatMap((source) => Object.entries(source))) {
    all.set(name, [...(all.get(name) ?? []), ...texts])
  }
  return Object.fromEntries(all)
}
