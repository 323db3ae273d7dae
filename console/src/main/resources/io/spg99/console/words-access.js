// The texts of the pages Tenants and API keys. They are fetched with those pages, and added to the others.

import { WORDS } from './words.js';

const ACCESS_WORDS = {
  en: {
    create_tenant: 'Create tenant',
    no_tenants: 'No tenants yet',
    no_tenants_hint: 'A tenant owns databases, and has one PostgreSQL user for them.',
    credentials_of: 'Credentials of {name}',
    delete_tenant: 'Delete {name}?',
    delete_tenant_hint: 'This permanently deletes the tenant and all its databases. To confirm, type {name}.',
    deleting_tenant: '{name} is being deleted.',
    create_key: 'Create API key',
    key_name_hint: 'Say what the key is for, such as “deployment”.',
    expires: 'Valid until',
    expires_hint: 'Leave this empty for a key that never expires.',
    only_looks: 'Read only',
    your_key: 'in use here',
    new_key: 'Your new API key',
    new_key_hint: 'Copy the key now. It will not be shown again.',
    revoke: 'Revoke',
    revoke_key: 'Revoke {name}?',
    revoke_hint: 'All further requests with this key will be refused.',
    revoked: '{name} is revoked.',
  },
  ru: {
    create_tenant: 'Создать арендатора',
    no_tenants: 'Арендаторов пока нет',
    no_tenants_hint: 'Арендатор владеет базами; на все у него один пользователь PostgreSQL.',
    credentials_of: 'Доступ для {name}',
    delete_tenant: 'Удалить {name}?',
    delete_tenant_hint: 'Арендатор и все его базы будут удалены безвозвратно. Для подтверждения введите {name}.',
    deleting_tenant: '{name} удаляется.',
    create_key: 'Создать ключ API',
    key_name_hint: 'Укажите назначение ключа, например «развёртывание».',
    expires: 'Действует до',
    expires_hint: 'Оставьте пустым, чтобы ключ был бессрочным.',
    only_looks: 'Только чтение',
    your_key: 'используется здесь',
    new_key: 'Ваш новый ключ API',
    new_key_hint: 'Скопируйте ключ сейчас. Больше он показан не будет.',
    revoke: 'Отозвать',
    revoke_key: 'Отозвать {name}?',
    revoke_hint: 'Все следующие запросы с этим ключом будут отклонены.',
    revoked: '{name} отозван.',
  },
};

Object.assign(WORDS.en, ACCESS_WORDS.en);
Object.assign(WORDS.ru, ACCESS_WORDS.ru);
