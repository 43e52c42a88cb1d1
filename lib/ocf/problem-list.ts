import { idOfReason, isReasonId } from './exit-reasons';
import { messagesOf, type Problem, problemSeparator as separator, symptoms, tryCall } from './failure';

/*
 * A degraded monitor publishes its problems as one text: its exit reason, and an index for programs.
 *
 *     [service-missing] tftp is missing; table site has no row xcatdport; problems=service-missing,15/site-invalid,31,xcatd
 *
 * An entry of the index has the id, the length of the message, and the subject, symptom and unit if there are any. A reason with one
 * problem and no details needs no index. Pacemaker's own record is too short for one, and has only the first problem's id.
 */

const indexMark = `${separator}problems=`;
const indexAtEnd = new RegExp(`${indexMark}(\\S+)$`);

/** An exit reason without its index, and the problems that it names. */
export interface ParsedReason {
  readonly reason: string;
  readonly problems: readonly Problem[];
}

/** The exit reason for these problems. It begins with the id of the first. */
export function reasonOf(problems: readonly Problem[]): string {
  return problems[0] ? `[${problems[0].id}] ${messagesOf(problems)}` : '';
}

export function reasonWithIndex(problems: readonly Problem[]): string {
  const needsIndex = problems.length > 1 || problems[0]?.details !== undefined;
  return reasonOf(problems) + (needsIndex ? indexMark + problems.map(indexEntry).join('/') : '');
}

function indexEntry({ id, message, details }: Problem): string {
  const fields = [id, message.length, details?.subject, details?.symptom, details?.unit];
  return fields
    .map((field) => encodeURIComponent(field ?? ''))
    .join(',')
    .replace(/,+$/, '');
}

/**
 * Reads an exit reason. Without a valid index it is one problem, whose subject is its first word: a message about a service or a node
 * begins with that name. Problems that only another release knows are left out.
 */
export function parseReason(text: string): ParsedReason {
  const index = indexAtEnd.exec(text);
  const reason = text.slice(0, index?.index);
  const messages = reason.replace(/^\[[\w-]+\] /, '');
  const indexed = index?.[1] && indexedProblems(messages, index[1]);
  if (indexed) return { reason, problems: indexed };
  const id = idOfReason(reason);
  return { reason, problems: id ? [{ id, message: messages, details: { subject: messages.split(' ', 1)[0] } }] : [] };
}

/** Returns undefined if the index does not fit the messages. */
function indexedProblems(messages: string, index: string): Problem[] | undefined {
  const problems: Problem[] = [];
  let start = 0;
  for (const entry of index.split('/')) {
    const [id = '', length, subject, symptomName, unit] = entry.split(',').map(decodeField);
    const message = messages.slice(start, start + Number(length));
    const symptom = symptoms.find((known) => known === symptomName);
    if (isReasonId(id)) problems.push({ id, message, details: { subject, symptom, unit } });
    start += Number(length) + separator.length;
  }
  return start === messages.length + separator.length ? problems : undefined;
}

function decodeField(field: string): string | undefined {
  return tryCall(() => decodeURIComponent(field)) || undefined;
}
