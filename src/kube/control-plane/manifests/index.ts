/**
 * manifests: keeps the cluster as a folder of YAML and JSON files declares it.
 *
 * `folder.ts` reads the files, `inventory.ts` remembers what they have declared, `sync.ts` applies
 * and prunes, and `follow.ts` decides when. Nothing is pruned while anything is wrong, nor what the
 * folder of another machine still declares.
 */
export { followManifests, MANIFESTS_USER } from './follow.ts'
