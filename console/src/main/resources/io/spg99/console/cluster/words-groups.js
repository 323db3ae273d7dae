// The texts about Safekeeper groups. They are fetched with the pages that show groups, and added to the others.

import { WORDS } from '../ui/words.js';

const GROUP_WORDS = {
  en: {
    groups: 'Safekeeper groups',
    group_number: 'Group {group}',
    group_active: 'Active',
    group_draining: 'Draining',
    group_recovering: 'Recovering',
    group_drained: 'Drained',
    group_reachable: 'Reachable Safekeepers',
    group_reachable_of: '{reachable} of 3',
    group_free: 'Free space',
    group_of_database: 'Group {group} stores the WAL of this database.',
    group_no_other: 'No other group can take it now.',
    group_move: 'Move',
    group_move_question: 'Move {name} to another group?',
    group_move_hint: 'The DSN and the history stay. Clients wait during the move. A database with replication slots cannot move.',
    group_choice: 'Group {group}, free: {free}',
    group_moving: '{name} is moving to group {group}.',
    group_moved: '{name} has moved to group {group}.',
  },
  ru: {
    groups: 'Группы Safekeeper',
    group_number: 'Группа {group}',
    group_active: 'Активна',
    group_draining: 'Выводится из работы',
    group_recovering: 'Восстанавливается',
    group_drained: 'Выведена из работы',
    group_reachable: 'Доступно Safekeeper',
    group_reachable_of: '{reachable} из 3',
    group_free: 'Свободно',
    group_of_database: 'WAL этой базы хранит группа {group}.',
    group_no_other: 'Сейчас её не может принять ни одна другая группа.',
    group_move: 'Переместить',
    group_move_question: 'Переместить {name} в другую группу?',
    group_move_hint: 'DSN и история сохранятся. Во время перемещения клиенты ждут. Базу со слотами репликации переместить нельзя.',
    group_choice: 'Группа {group}, свободно: {free}',
    group_moving: 'База {name} перемещается в группу {group}.',
    group_moved: 'База {name} перемещена в группу {group}.',
  },
};

Object.assign(WORDS.en, GROUP_WORDS.en);
Object.assign(WORDS.ru, GROUP_WORDS.ru);
