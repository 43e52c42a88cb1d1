import type { AdvertisedAction, AgentDefinition } from './agent';
import type { Parameter } from './parameters';
import { escapeXmlText, xmlAttributes } from './xml';

/**
 * ocf-tester 4.12 validates against the OCF 1.0 DTD, which knows neither `unique-group` nor `reloadable` nor the action
 * reload-agent; Pacemaker and pcs want OCF 1.1. The internal subset declares what the DTD lacks, so that one document
 * satisfies all of them.
 */
const doctype = `<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd" [
<!ATTLIST parameter unique-group CDATA #IMPLIED>
<!ATTLIST parameter reloadable (1|0) #IMPLIED>
<!ATTLIST action name CDATA #REQUIRED>
]>`;

/**
 * Returns the meta-data document of an agent (OCF RA API 1.1, "Metadata"), with `release` as its version attribute. Pacemaker requests it
 * before each start, even during a takeover, so it is built without loading an XML library.
 */
export function metadataDocument(definition: AgentDefinition, release: string): string {
  const { name, parameters, actions } = definition;
  return `<?xml version="1.0"?>
${doctype}
<resource-agent${xmlAttributes({ name, version: release })}>
  <version>1.1</version>
  ${descriptionElement('longdesc', definition.longdesc)}
  ${descriptionElement('shortdesc', definition.shortdesc)}
  <parameters>
${Object.entries(parameters).map(parameterElement).join('\n')}
  </parameters>
  <actions>
${actions.map(actionElement).join('\n')}
  </actions>
</resource-agent>
`;
}

function descriptionElement(element: string, text: string): string {
  return `<${element} lang="en">${escapeXmlText(text)}</${element}>`;
}

function parameterElement([name, parameter]: [string, Parameter]): string {
  const { required, uniqueGroup, reloadable, longdesc, shortdesc, type, default: value } = parameter;
  // OCF 1.1 has no content type for these two.
  const contentType = type === 'duration' || type === 'list' ? 'string' : type;
  const flags = {
    name,
    required: required ? '1' : '0',
    ...(uniqueGroup ? { unique: '1', 'unique-group': uniqueGroup } : {}),
    ...(reloadable ? { reloadable: '1' } : {}),
  };
  return `    <parameter${xmlAttributes(flags)}>
      ${descriptionElement('longdesc', longdesc)}
      ${descriptionElement('shortdesc', shortdesc)}
      <content${xmlAttributes({ type: contentType, default: value })}/>
    </parameter>`;
}

function actionElement({ name, timeout, interval, depth }: AdvertisedAction): string {
  const every = interval === undefined ? undefined : `${interval}s`;
  return `    <action${xmlAttributes({ name, timeout: `${timeout}s`, interval: every, depth: depth?.toString() })}/>`;
}
