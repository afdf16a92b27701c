import type { VNode } from 'preact'
import { startAction } from '../actions/actions.ts'
import { Dialog } from '../kit/dialog.tsx'
import { PlanView } from './plan-view.tsx'

interface DrainDialogProps {
  readonly node: string
  readonly onClose: () => void
}

/** Shows the plan of a drain, and starts it. */
export function DrainDialog({ node, onClose }: DrainDialogProps): VNode {
  const drain = () => startAction('kube.drain', { node })
  const title = `Drain ${node}?`
  return (
    <Dialog title={title} action="Drain" isDestructive isWide onConfirm={drain} onClose={onClose}>
      <p>
        The node takes no new pods until you uncordon it. Its pods are evicted as their budgets
        allow, except those of DaemonSets. A pod without an owner does not come back.
      </p>
      <PlanView change={{ drain: node }} />
    </Dialog>
  )
}
