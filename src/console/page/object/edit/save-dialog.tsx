import type { VNode } from 'preact'
import { mergePatch } from '../../../../kube/api/history/merge-patch.ts'
import { partOf, withFields } from '../../../../kube/api/json.ts'
import {
  conflictsOf,
  type ConsoleObjectWrite,
  type ObjectWriteOutcome,
} from '../../../writes/index.ts'
import { PlanView } from '../../insight/plan-view.tsx'
import { Dialog } from '../../kit/dialog.tsx'
import { toast } from '../../kit/toasts.tsx'
import { ObjectDiff } from '../object-diff.tsx'
import { withoutStringData } from '../secrets.ts'
import type { YamlTextModule } from '../use-yaml.ts'
import type { YamlEditDraft } from './drafts.ts'
import { Warnings } from './notices.tsx'
import { wholeManifest } from './planned.ts'
import { commit, dryRun } from './write.ts'

/** An edit after its dry run. */
export interface ObjectEditReview {
  readonly write: ConsoleObjectWrite
  readonly outcome: ObjectWriteOutcome
  /** The edited fields that others have changed too. */
  readonly conflicts: readonly string[]
}

/** Tries a draft. The patch has only the user's changes, so all other fields stay as they are. */
export async function reviewEdit(
  path: string,
  draft: YamlEditDraft,
  yaml: YamlTextModule,
): Promise<ObjectEditReview> {
  const [edited, ...more] = yaml.fromYaml(draft.text)
  if (edited === undefined || more.length > 0)
    throw new Error('The YAML must contain exactly one object.')
  const { base = {} } = draft
  const metadata = withFields(partOf(base, 'metadata'), { managedFields: undefined })
  // A patch needs no kind, so the text may have lost it.
  const type = withFields({}, { apiVersion: base['apiVersion'], kind: base['kind'] })
  const body = mergePatch({ ...base, metadata }, withoutStringData({ ...type, ...edited }))
  const write = { verb: 'patch', path, body } as const
  const outcome = await dryRun(write)
  return { write, outcome, conflicts: conflictsOf(write, base, outcome.before) }
}

/** Shows the diff of a dry run, and saves. A Secret is edited only with its values revealed. */
export function SaveDialog(
  props: ObjectEditReview & { onSaved: () => void; onClose: () => void },
): VNode {
  const { write, outcome, conflicts, onSaved, onClose } = props
  const hasConflicts = conflicts.length > 0
  const save = async (): Promise<void> => {
    await commit(write, outcome)
    toast('Saved')
    onSaved()
  }
  return (
    <Dialog
      title="Review changes"
      action={hasConflicts ? 'Overwrite' : 'Save'}
      isDestructive={hasConflicts}
      isWide
      onConfirm={save}
      onClose={onClose}
    >
      <p class="muted">
        This diff compares the current object with the result of a server-side dry run.
      </p>
      {hasConflicts && (
        <p class="banner bad" role="alert">
          Saving overwrites these fields, which changed while you were editing:{' '}
          {conflicts.join(', ')}.
        </p>
      )}
      <Warnings texts={outcome.warnings} />
      <div class="beside">
        <ObjectDiff before={outcome.before} after={outcome.after} isRevealed />
        <PlanView change={{ apply: [wholeManifest(outcome)], namespace: 'default' }} />
      </div>
    </Dialog>
  )
}
