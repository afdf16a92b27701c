import type { VNode } from 'preact'
import { useMemo } from 'preact/hooks'
import type { ByteString } from '../../../protocol/index.ts'
import { DiffView } from '../../kit/diff-view.tsx'
import { Editor } from '../../kit/editor.tsx'
import { Empty } from '../../kit/states.tsx'
import { warningFor } from './special-keys.ts'
import { forComparing, forReading } from './value-text.ts'

/** A value, for reading. */
export function ValueView({ value }: { readonly value: ByteString }): VNode {
  const { form, text } = useMemo(() => forReading(value), [value])
  if (value === '') return <Empty title="The value is empty" />
  return <Editor label="Value" text={text} isYaml={form === 'json'} />
}

/** The difference of two values. */
export function ValueDiff(props: {
  readonly before: ByteString
  readonly after: ByteString
}): VNode {
  const { before, after } = props
  return <DiffView {...useMemo(() => forComparing(before, after), [before, after])} />
}

/** Stands for a value that has not been fetched. */
export function HiddenValue({ onReveal }: { readonly onReveal: () => void }): VNode {
  return (
    <Empty title="This value is hidden" icon="lock">
      <button onClick={onReveal}>Show secret</button>
    </Empty>
  )
}

/** The warning before a write of a key that needs one. */
export function WriteWarning({ storeKey }: { readonly storeKey: ByteString }): VNode | null {
  const warning = warningFor(storeKey)
  return warning === undefined ? null : <p class="banner warn">{warning}</p>
}
