/**
 * The controllers of PersistentVolumes and their claims: the binder, the claims of ephemeral
 * volumes, attachments, and the finalizers that keep either from being deleted while it is in use.
 * Creating and deleting storage is left to provisioners, and choosing a node to the scheduler.
 */
import type { Controller } from '../../client/runner/controller.ts'
import { attachDetach } from './attach-detach.ts'
import { volumeBinder } from './binder.ts'
import { ephemeralVolumes } from './ephemeral.ts'
import { claimProtection, volumeProtection } from './protection.ts'

/** The controllers of this folder. */
export const STORAGE_CONTROLLERS: readonly Controller[] = [
  volumeBinder,
  attachDetach,
  ephemeralVolumes,
  claimProtection,
  volumeProtection,
]
