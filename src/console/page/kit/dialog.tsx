import type { ComponentChildren, VNode } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { failureOf } from '../connection/failure.ts'

interface ModalDialogProps {
  readonly title: string
  /** The text of the confirming button. */
  readonly action: string
  readonly isDestructive?: boolean
  readonly isWide?: boolean
  /** There is nothing to confirm, or not yet. */
  readonly isDisabled?: boolean
  /** The dialog closes when this resolves, and shows the error when it rejects. */
  readonly onConfirm: () => Promise<unknown>
  readonly onClose: () => void
  readonly children?: ComponentChildren
}

/**
 * A modal question, open for as long as it is drawn. Cancel and Escape close it, but not once it is
 * confirmed: a request that has been sent cannot be taken back.
 */
export function Dialog(props: ModalDialogProps): VNode {
  const { title, action, isDestructive, isWide, isDisabled, onConfirm, onClose, children } = props
  const dialog = useRef<HTMLDialogElement>(null)
  const titleId = useId()
  const [isBusy, setBusy] = useState(false)
  const [problem, setProblem] = useState('')
  useLayoutEffect(() => dialog.current?.showModal(), [])
  // Closing the element, before it is removed, gives the focus back to the button that opened it.
  const close = (): void => dialog.current?.close()
  const submit = (event: Event): void => {
    event.preventDefault()
    setBusy(true)
    setProblem('')
    onConfirm().then(close, (error: unknown) => {
      setBusy(false)
      setProblem(failureOf(error).message)
    })
  }
  return (
    <dialog
      ref={dialog}
      class={isWide ? 'wide' : ''}
      aria-labelledby={titleId}
      closedby={isBusy ? 'none' : 'closerequest'}
      onCancel={(event) => isBusy && event.preventDefault()}
      onClose={onClose}
    >
      <form onSubmit={submit}>
        <h2 id={titleId}>{title}</h2>
        {children}
        {problem !== '' && (
          <p class="banner bad" role="alert">
            {problem}
          </p>
        )}
        <footer class="row">
          <button type="button" disabled={isBusy} onClick={close}>
            Cancel
          </button>
          <button class={isDestructive ? 'danger' : 'primary'} disabled={isBusy || isDisabled}>
            {action}
          </button>
        </footer>
      </form>
    </dialog>
  )
}
