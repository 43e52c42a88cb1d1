import { idOfReason, type ReasonId } from '../../ocf/exit-reasons';

/** A clause of a monitor's reason. One reason names the problems of all services of a resource. */
export interface ReasonClause {
  /** Undefined if the clause only continues a problem, or is of a kind that no reader needs to tell apart. */
  readonly id: ReasonId | undefined;
  /** Its first word after the id. For the problem of a service, that is the service's name. */
  readonly subject: string;
  readonly text: string;
}

/** The CIB has only the id of a reason's first problem, so the later ones are recognized by their wording, which all releases share. */
const wordings: readonly (readonly [ReasonId, RegExp])[] = [
  ['config-rejected', /^\S+ is down(: |, and stays down )/],
  ['service-stopped', /^\S+ was stopped outside the cluster/],
  ['site-invalid', /^(table site has no row |site\.xcat\w+ (is|and) )/],
];

/** Splits a reason into its clauses. `firstId` is needed for a text that does not begin with its id. */
export function clausesOf(reason: string, firstId = idOfReason(reason)): ReasonClause[] {
  return reason.split('; ').map((text, at) => {
    const knownId = at === 0 ? firstId : undefined;
    const id = knownId ?? wordings.find(([, wording]) => wording.test(text))?.[0];
    const [, subject = ''] = /^(?:\[[\w-]+\] )?(\S*)/.exec(text) ?? [];
    return { id, subject, text };
  });
}
