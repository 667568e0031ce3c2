/** FaultButton is a fault, or its end, that a user can give to a node. */
export interface FaultButton {
  name: string;
  verb: string;
  /** disabled buttons keep the focus, and say that they do nothing now. */
  disabled?: boolean;
  class?: string;
}

/** isRepeatedClick is true for the second half of a double click, which would undo or repeat the first. */
export const isRepeatedClick = (e: MouseEvent) => e.detail > 1;

/** FaultButtons are those of one node, on the Chaos page and in the playground. A button may change its verb and keep the focus. */
export const FaultButtons = ({ node, buttons, inject }: { node: string; buttons: FaultButton[]; inject: (name: string) => void }) => (
  <span class="actions">
    {buttons.map((b, place) => (
      <button
        key={place}
        type="button"
        class={b.class}
        aria-label={`${b.verb} ${node}`}
        aria-disabled={b.disabled}
        onClick={(e) => b.disabled || isRepeatedClick(e) || inject(b.name)}
      >
        {b.verb}
      </button>
    ))}
  </span>
);
