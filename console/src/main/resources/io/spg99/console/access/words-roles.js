// The texts about sharing, locking and dropping roles. They are fetched with the tab Roles.

import { WORDS } from '../ui/words.js';

const ROLE_WORDS = {
  en: {
    role_shared: 'shared',
    role_shared_alone: 'The role is shared, but no other database has it now.',
    role_shared_new: 'The role will be shared. It gets the same password and access in these databases: {names}.',
    role_shared_change: 'The role is shared, so this also applies in these databases: {names}.',
    role_shared_drop:
      'The role is shared, so these databases lose it too: {names}. Its objects there stay with a role that cannot log in. While it owns one of those databases, it cannot be dropped.',
    role_shared_stays: 'The role is shared, and stays in these databases: {names}. A role that was created in postgres can be dropped only there.',
    role_more_databases: 'and {count} more',
    role_lock: 'Lock',
    role_lock_title: 'Lock {name}?',
    role_lock_hint:
      'The role can no longer log in, and its scheduled jobs fail. It keeps its password, objects and privileges. Its open sessions can continue until you end them in Clients.',
    role_lock_done: '{name} is locked.',
    role_unlock: 'Allow login',
    role_unlock_title: 'Allow {name} to log in?',
    role_unlock_hint: 'The role can log in with its password. If it has none, give it one afterwards.',
    role_unlock_done: '{name} may log in.',
    role_drop: 'Drop',
    role_drop_title: 'Drop the role {name}?',
    role_drop_hint:
      'The role loses its login and its privileges, and its scheduled jobs fail. Its members lose the rights that they have through it. No table is dropped.',
    role_drop_objects: 'Objects that pass to the tenant’s user: {count}. Views and SECURITY DEFINER functions among them then run with that user’s rights.',
    role_drop_policies: 'Row security policies that name the role: {count}. Those that name no other role are dropped.',
    role_drop_done: 'The role {name} is dropped.',
  },
  ru: {
    role_shared: 'общая',
    role_shared_alone: 'Роль общая, но сейчас её нет ни в одной другой базе.',
    role_shared_new: 'Роль будет общей. Она получит тот же пароль и доступ в этих базах: {names}.',
    role_shared_change: 'Роль общая, поэтому изменение коснётся и этих баз: {names}.',
    role_shared_drop:
      'Роль общая, поэтому она исчезнет и из этих баз: {names}. Её объекты там останутся у роли без права входа. Пока она владеет одной из этих баз, удалить её нельзя.',
    role_shared_stays: 'Роль общая и останется в этих базах: {names}. Роль, созданную в postgres, можно удалить только там.',
    role_more_databases: 'и ещё {count}',
    role_lock: 'Заблокировать',
    role_lock_title: 'Заблокировать роль {name}?',
    role_lock_hint:
      'Роль больше не сможет войти, а её задания по расписанию перестанут выполняться. Пароль, объекты и права сохранятся. Открытые сеансы могут работать, пока вы не завершите их в списке клиентов.',
    role_lock_done: 'Роль {name} заблокирована.',
    role_unlock: 'Разрешить вход',
    role_unlock_title: 'Разрешить вход роли {name}?',
    role_unlock_hint: 'Роль сможет входить со своим паролем. Если пароля нет, задайте его после этого.',
    role_unlock_done: 'Роли {name} разрешён вход.',
    role_drop: 'Удалить',
    role_drop_title: 'Удалить роль {name}?',
    role_drop_hint:
      'Роль потеряет вход и права, а её задания по расписанию перестанут выполняться. Её члены потеряют права, полученные через неё. Таблицы не удаляются.',
    role_drop_objects:
      'Объектов, которые перейдут пользователю арендатора: {count}. Представления и функции SECURITY DEFINER среди них будут работать с его правами.',
    role_drop_policies: 'Политик защиты строк с этой ролью: {count}. Те из них, где нет других ролей, будут удалены.',
    role_drop_done: 'Роль {name} удалена.',
  },
};

Object.assign(WORDS.en, ROLE_WORDS.en);
Object.assign(WORDS.ru, ROLE_WORDS.ru);
