import { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
import { yaml } from '@codemirror/lang-yaml'
import { syntaxHighlighting } from '@codemirror/language'
import { Annotation, EditorState } from '@codemirror/state'
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view'
import { classHighlighter } from '@lezer/highlight'

/** A CodeMirror editor in the page. */
export interface CodeEditor {
  /** Shows another text, without calling `onChange`. */
  readonly setText: (text: string) => void
  readonly destroy: () => void
}

interface Options {
  readonly label: string
  readonly text: string
  readonly isYaml: boolean
  readonly isReadOnly: boolean
  readonly onChange: (text: string) => void
}

const FROM_OUTSIDE = Annotation.define<true>()

/** Adds an editor to an element. Tab is left to the browser, so the keyboard is never trapped. */
export function createEditor(parent: Element, options: Options): CodeEditor {
  const { label, text, isYaml, isReadOnly, onChange } = options
  const view = new EditorView({
    parent,
    doc: text,
    extensions: [
      lineNumbers(),
      history(),
      highlightSpecialChars(),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      isYaml ? [yaml(), syntaxHighlighting(classHighlighter)] : [],
      // By default the editor would turn the carriage returns of a value into line feeds.
      EditorState.lineSeparator.of('\n'),
      EditorState.readOnly.of(isReadOnly),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': label }),
      EditorView.updateListener.of(({ docChanged, transactions, state }) => {
        const isByUser = !transactions.some((one) => one.annotation(FROM_OUTSIDE))
        if (docChanged && isByUser) onChange(state.doc.toString())
      }),
    ],
  })
  const setText = (insert: string): void => {
    const { doc } = view.state
    if (insert === doc.toString()) return
    const changes = { from: 0, to: doc.length, insert }
    view.dispatch({ changes, annotations: FROM_OUTSIDE.of(true) })
  }
  return { setText, destroy: () => view.destroy() }
}
