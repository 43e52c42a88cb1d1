import { trimSlash } from '../../host/files/paths';
import type { ActionContext, Outcome } from '../../ocf/agent';
import { ReturnCode } from '../../ocf/return-codes';

// The actions of xcat-disk: a resource of the type xcat-shareddata that has the parameter `device`, and attaches nothing. Its start makes the
// device writable. Its stop frees the disk, and makes the device read-only again.

/** The parameters of xcat-shareddata that xcat-disk uses. */
interface DiskValues {
  readonly directory: string | undefined;
  readonly device: string | undefined;
}

interface Actions<Values, StopValues> {
  start(values: Values, context: ActionContext): Promise<void>;
  stop(values: StopValues, context: ActionContext): Promise<void>;
  monitor(values: Values, context: ActionContext): Promise<Outcome>;
  isStarted(instance: string): boolean;
}

/** Returns actions that are those of xcat-disk for that resource, and those of `data` for any other. A recorded start outranks `device`. */
export function withDiskResource<Values extends DiskValues & { directory: string }, StopValues extends DiskValues>(
  data: Actions<Values, StopValues>,
): Actions<Values, StopValues> {
  return {
    isStarted: data.isStarted,

    async start(values, context) {
      if (values.device === undefined) return data.start(values, context);
      const { startDisk } = await import('./disk-actions.js');
      await startDisk(values.device, trimSlash(values.directory), context);
    },

    async stop(values, context) {
      if (data.isStarted(context.instance)) return data.stop(values, context);
      const { describeDisk, diskRecords } = await import('./disk-record.js');
      const { requireFreeDisk, stopDisk } = await import('./disk-actions.js');
      const { device, directory } = values;
      const recorded = diskRecords.recall(context.instance);
      if (recorded) return stopDisk(recorded, context);
      if (device && directory) return stopDisk(describeDisk(device, trimSlash(directory)), context);
      if (device) return requireFreeDisk(device, context.deadline);
      return data.stop(values, context);
    },

    async monitor(values, context) {
      if (values.device === undefined || data.isStarted(context.instance)) return data.monitor(values, context);
      const { isDiskResourceRunning } = await import('./disk-record.js');
      const isRunning = isDiskResourceRunning(context.instance, values.device, trimSlash(values.directory));
      return { code: isRunning ? ReturnCode.success : ReturnCode.notRunning };
    },
  };
}
