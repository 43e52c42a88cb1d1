import { type Cib, findResource, parseCib } from '../../pacemaker/cib';
import { groupId, ocfProvider } from '../configuration/model';
import { groupResources } from '../configuration/resources';
import { ownPrimitive } from '../state/missing';

/**
 * Returns a copy of the CIB in which the group has all of its members, in start order. One that is outside the group is moved into it
 * with its settings, and a deleted one is added without any. An id that belongs to something else is left alone.
 *
 * This edits the text, because cibadmin cannot move a resource, nor delete one that a constraint names.
 */
export function withWholeGroup(cib: Cib): Promise<Cib> {
  let text = findResource(cib, groupId)
    ? cib.text
    : cib.text.replace('</resources>', `<group id="${groupId}"></group>$&`);
  // From the last to the first, so that each is put before its successor, and after any resource that the site has put between them.
  let successor: string | undefined;
  for (const definition of groupResources.toReversed()) {
    const { name: id, type } = definition;
    const found = findResource(cib, id);
    if (!found || ownPrimitive(cib, definition)?.parent?.name === 'resources') {
      const [xml] = elementPattern('primitive', id).exec(text) ?? [];
      const member = xml ?? `<primitive id="${id}" class="ocf" provider="${ocfProvider}" type="${type}"/>`;
      text = insertMember(text.replace(member, ''), member, successor);
    } else if (found.parent?.attributes.id !== groupId) continue;
    successor = id;
  }
  return parseCib(text);
}

function insertMember(text: string, member: string, successor: string | undefined): string {
  if (successor !== undefined) return text.replace(elementPattern('primitive', successor), (next) => member + next);
  return text.replace(elementPattern('group', groupId), (group) => group.replace('</group>', (end) => member + end));
}

/** Neither primitives nor groups nest, and Pacemaker escapes `>` in a value. */
function elementPattern(name: 'primitive' | 'group', id: string): RegExp {
  return new RegExp(`<${name}(?=[^>]* id="${id}")[^>]*?(/>|>.*?</${name}>)`, 's');
}
